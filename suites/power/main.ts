/**
 * `npm run suite -- power [--count N] [--seed N] [SCENARIO...]`: cuts the power of real processes `count` times, with
 * the scenarios in turn. A scenario's first cut comes right after its procedure, and counts the procedure's syncs,
 * renames and unlinks. Each later cut comes before another one of those calls, until all have had their turn.
 *
 * Each member has an ext4 image on a loop device. A cut stops the processes, shuts the file systems down without
 * flushing their journals, kills the processes, and mounts the images again. Everything must then start without help,
 * and have all that it acknowledged. The scenarios named `large-*` use a store whose jobs need their own threads.
 *
 * A control runs first: a member whose syncs are skipped must lose writes. The guard in shutdown.c confines the
 * shutdown to the suite's own images, and must never be disabled. Without root or loop devices the suite is skipped.
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { Prng } from "@quorate/base";
import { drawSeed } from "@quorate/testkit";
import { skipStep } from "../common/skip.ts";
import { checkGuard } from "./guard-check.ts";
import { enterMountNamespace, whyNoPowerCuts } from "./namespace.ts";
import { compile } from "./programs.ts";
import { Round, type Scenario } from "./round.ts";
import { backup, backupRestore, restoreFrom, snapshotRestore } from "./scenarios/backups.ts";
import { quickRestart, raftexample, replicate } from "./scenarios/libraries.ts";
import {
  compaction,
  defragmentation,
  firstStart,
  joining,
  localSnapshots,
  receivedSnapshot,
  repair,
} from "./scenarios/procedures.ts";
import { auditRotation, autoTls, dev } from "./scenarios/small-files.ts";
import { control, oneMember, oneOfThree, survivor, threeMembers } from "./scenarios/writes.ts";

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  "one-member": oneMember,
  snapshots: localSnapshots,
  defragmentation,
  "first-start": firstStart,
  compaction,
  "snapshot-restore": snapshotRestore,
  "backup-restore": backupRestore,
  "restore-from": restoreFrom,
  "received-snapshot": receivedSnapshot,
  repair,
  join: joining,
  backup,
  "three-members": threeMembers,
  "one-of-three": oneOfThree,
  audit: auditRotation,
  "auto-tls": autoTls,
  dev,
  replicate,
  "quick-restart": quickRestart,
  raftexample,
  survivor,
  "large-defragmentation": (round) => defragmentation(round, true),
  "large-snapshot-restore": (round) => snapshotRestore(round, true),
  "large-received-snapshot": (round) => receivedSnapshot(round, true),
};

const USAGE = "usage: npm run suite -- power [--count N] [--seed N] [SCENARIO...]";

const { values, positionals } = readArguments();
const [seed, count] = [Number(values.seed ?? drawSeed()), Number(values.count)];
const names = positionals.length > 0 ? positionals : Object.keys(SCENARIOS);
if (!Number.isSafeInteger(seed) || !Number.isSafeInteger(count) || count < 1)
  refuse("--seed and --count must be whole numbers, and --count at least 1");
for (const name of names)
  if (!Object.hasOwn(SCENARIOS, name)) refuse(`there is no scenario ${name}: use ${Object.keys(SCENARIOS).join(", ")}`);

function readArguments(): { values: { seed?: string; count: string }; positionals: string[] } {
  const options = { seed: { type: "string" }, count: { type: "string", default: "300" } } as const;
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch {
    return refuse(`${USAGE}\nThe scenarios are ${Object.keys(SCENARIOS).join(", ")}.`);
  }
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

type Outcome = { readonly hasPassed: boolean; readonly isInside: boolean; readonly calls: number };

async function play(name: string, scenario: Scenario, prng: Prng, stopAt?: number): Promise<Outcome> {
  const round = new Round(prng, await compile("trap.c", "-shared", "-fPIC", "-ldl"), stopAt);
  const startMs = performance.now();
  let hasPassed = true;
  try {
    await scenario(round);
  } catch (error) {
    hasPassed = false;
    console.log(`${round.logs()}\n`, error);
  }
  const { calls, stoppedBefore } = round.trap;
  await round.close();
  const call = stoppedBefore?.replace(/ .*\/mount\/?/, " /");
  const moment = call === undefined ? `at the end, after ${calls} calls` : `before call ${stopAt}, ${call}`;
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  console.log(`${hasPassed ? "ok  " : "FAIL"} ${name}: ${moment} (${seconds} s)`);
  return { hasPassed, isInside: call !== undefined, calls };
}

/** A scenario draws the same numbers whether it runs alone or among the others. */
async function* roundsOf(name: string): AsyncGenerator<Outcome, never> {
  const [scenario, prng] = [SCENARIOS[name]!, new Prng(`${seed} ${name}`)];
  for (;;) {
    const whole = await play(name, scenario, prng);
    yield whole;
    const untried = Array.from({ length: whole.calls }, (_, i) => i + 1);
    while (untried.length > 0) yield play(name, scenario, prng, untried.splice(prng.below(untried.length), 1)[0]);
  }
}

async function main(): Promise<void> {
  await enterMountNamespace();
  console.log(`seed=${seed}`);
  await checkGuard();
  assert.ok((await play("the control loses writes", control, new Prng(seed))).hasPassed, "the control has failed");
  const series = names.map(roundsOf);
  const outcomes: Outcome[] = [];
  for (let i = 0; i < count; i++) outcomes.push((await series[i % series.length]!.next()).value);
  const inside = outcomes.filter(({ isInside }) => isInside).length;
  const failed = outcomes.filter(({ hasPassed }) => !hasPassed).length;
  console.log(`${count} power cuts, ${inside} of them inside a procedure: ${failed} failed; seed=${seed}`);
  if (failed > 0) process.exitCode = 1;
}

const obstacle = whyNoPowerCuts();
if (obstacle === undefined) await main();
else skipStep("the power cuts", obstacle);

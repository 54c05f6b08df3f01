/**
 * `npm run suite -- robustness [--rounds N] [--seed N] [--keep] [KIND...]`: etcd's robustness checker validates
 * clusters under faults. The rounds take the kinds in turn. A control comes first, in which it must find a planted
 * stale read. The seed decides the faults, but the checker draws its own traffic.
 *
 * The checker is two unchanged programs of etcd, whose version is pinned in .ci/install. `traffic` sends etcd's or
 * Kubernetes' requests for 5 to 15 s, with watches, compactions and defragmentations. `finally` then validates
 * linearizability, the watches and the reads of old revisions against copies of the members' WALs. verdict.ts decides
 * whether a round has passed. The requests time out after 200 ms, so on a busy machine too few of them succeed.
 *
 * Each round has a fresh cluster of three members, and one kind of fault:
 * - kill, power: the leader, a follower or all members get SIGKILL, or lose their power.
 * - pause, partition: one member is stopped, or cut off from its peers but not from clients, for up to 2 s.
 * - mixed: one or two members are etcd 3.7, under kills, pauses and partitions.
 *
 * A failure prints a directory with the logs and the history. `--keep` also keeps those of rounds that passed.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf, Prng } from "@quorate/base";
import { SERVER_MAIN } from "@quorate/harness";
import { drawSeed, etcdRelease, removeFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { skipStep } from "../common/skip.ts";
import { enterMountNamespace, whyNoPowerCuts } from "../power/namespace.ts";
import { whyNoChecker } from "./checker.ts";
import type { Plan } from "./faulty-cluster.ts";
import { type RoundResult, runRound } from "./round.ts";
import { NOT_LINEARIZABLE } from "./verdict.ts";

const KINDS = ["kill", "pause", "partition", "power", "mixed"] as const;
const ETCD = etcdRelease("3.7");
const QUORATE = [process.execPath, SERVER_MAIN];
/** A member that answers linearizable reads from its own store. Mutants patch modules, so it runs unbundled. */
const STALE = [
  ...["env", "MUTANT=linearizable-read-unconfirmed", process.execPath],
  `--import=${join(ROOT, "packages/sim/src/mutants/node-register-mutant.ts")}`,
  join(ROOT, "packages/cli/src/server-main.ts"),
];

type Kind = (typeof KINDS)[number];
type Options = { readonly seed: number; readonly rounds: number; readonly keep: boolean; readonly kinds: Kind[] };

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const options = readOptions();
if (process.arch === "x64") await runAll(options);
else skipStep("etcd's robustness checker", "needs amd64");

async function runAll({ seed, rounds, kinds: wanted }: Options): Promise<void> {
  const missing = whyNoChecker() ?? (wanted.includes("mixed") && ETCD.skip);
  if (missing !== false) refuse(missing);
  const kinds = await prepareKinds(wanted);
  if (kinds.length === 0) return;
  print(`seed=${seed}`);
  await tell("control with stale reads", () => runControl(new Prng(seed)));
  let passed = 0;
  for (let round = 0; round < rounds; round++) {
    const [kind, prng] = [kinds[round % kinds.length]!, new Prng(`${seed} ${round}`)];
    if (await tell(`${round + 1} ${kind}`, () => runRound(planOf(kind, prng), prng))) passed++;
  }
  print(`${passed} of ${rounds} rounds passed`);
  if (process.exitCode === 1)
    print(`run again: npm run suite -- robustness --seed=${seed} --rounds=${rounds} ${kinds.join(" ")}`);
}

/** Returns the kinds that this machine can run. */
async function prepareKinds(kinds: Kind[]): Promise<Kind[]> {
  if (!kinds.includes("power")) return kinds;
  const reason = whyNoPowerCuts();
  if (reason === undefined) await enterMountNamespace();
  else skipStep("the power cuts", reason);
  return kinds.filter((kind) => kind !== "power" || reason === undefined);
}

function planOf(kind: Kind, prng: Prng): Plan {
  if (kind !== "mixed") return { programs: [QUORATE, QUORATE, QUORATE], faults: [kind] };
  const programs = [QUORATE, ETCD.program, prng.pick([QUORATE, ETCD.program])];
  return { programs, faults: ["kill", "pause", "partition"] };
}

async function runControl(prng: Prng): Promise<RoundResult> {
  const result = await runRound({ programs: [STALE, STALE, STALE], faults: ["partition"] }, prng);
  const isFound = result.problems.includes(NOT_LINEARIZABLE);
  return { ...result, problems: isFound ? [] : ["the planted stale read was not found", ...result.problems] };
}

/** Runs a round, prints its outcome, and returns whether it has passed. */
async function tell(name: string, run: () => Promise<RoundResult>): Promise<boolean> {
  const begunMs = performance.now();
  const { summary, problems, folder } = await run();
  const isOk = problems.length === 0;
  print(`${isOk ? "ok  " : "FAIL"} ${name} (${Math.round((performance.now() - begunMs) / 1000)} s): ${summary}`);
  for (const problem of problems) print(`     ${problem}`);
  if (isOk && !options.keep) removeFolder(folder);
  else print(`     the logs and the history are in ${folder}`);
  if (!isOk) process.exitCode = 1;
  return isOk;
}

function readOptions(): Options {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { seed: { type: "string" }, rounds: { type: "string", default: "50" }, keep: { type: "boolean" } },
    });
    const [seed, rounds] = [Number(values.seed ?? drawSeed()), Number(values.rounds)];
    if (!Number.isSafeInteger(seed) || !Number.isSafeInteger(rounds) || rounds < 1)
      refuse("--seed and --rounds must be whole numbers, and --rounds at least 1");
    const kinds = positionals.map(
      (name) =>
        KINDS.find((kind) => kind === name) ?? refuse(`there is no kind ${name}; the kinds are ${KINDS.join(", ")}`),
    );
    return { seed, rounds, keep: values.keep === true, kinds: kinds.length > 0 ? kinds : [...KINDS] };
  } catch (error) {
    return refuse(`${messageOf(error)}\nusage: npm run suite -- robustness [--rounds N] [--seed N] [--keep] [KIND...]`);
  }
}

function refuse(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

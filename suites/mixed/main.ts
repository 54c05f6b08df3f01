/**
 * `npm run suite -- mixed [--rounds N] [--versions 3.5,3.6] [--seed N] [--lanes N] [--keep]`: runs etcd and Quorate in
 * one cluster, and migrates it from one to the other and back. Prints a line per round and a table; exits with 1 if a
 * round failed. `--keep` also keeps the logs and history of rounds that passed.
 *
 * Half of the rounds reuse the data directories, and the others add and remove members. incidents.ts lists the faults,
 * and harmful.ts the requests that are never sent. A round passes if HashKV matches on all members at every step, no
 * member panics, and the simulator's checkers accept the history. Timing varies, so the replay of a failure is similar
 * but not identical.
 */
import { parseArgs } from "node:util";
import { messageOf } from "@quorate/base";
import { drawSeed } from "@quorate/testkit";
import { findSides, LINES, type Sides } from "./lines.ts";
import { drawPlan, type RoundPlan } from "./plan.ts";
import { runRound } from "./round.ts";
import { add, NOTHING, type Tally, toTable } from "./tally.ts";

const ROUNDS = "20";
/** Concurrent rounds: each waits half of the time, mostly for elections. */
const LANES = "2";
const MAX_SEED = 1_000_000;
const MAX_PROBLEMS = 5;
/** The only line that cannot cancel a downgrade. */
const WITHOUT_DOWNGRADE = "3.5";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: ROUNDS },
    versions: { type: "string", default: LINES.join(",") },
    seed: { type: "string" },
    lanes: { type: "string", default: LANES },
    keep: { type: "boolean", default: false },
  },
});

type Job = { readonly line: string; readonly sides: Sides; readonly plan: RoundPlan };

async function main(): Promise<boolean> {
  const seed = values.seed === undefined ? drawSeed() % MAX_SEED : Number(values.seed);
  const jobs = values.versions.split(",").flatMap((line) => planLine(line, seed));
  const tallies = new Map<string, Tally>();
  let isRight = true;
  const runLane = async (): Promise<void> => {
    for (let job = jobs.shift(); job !== undefined; job = jobs.shift()) {
      const tally = await runJob(job);
      if (tally === undefined) isRight = false;
      else tallies.set(job.line, add(tallies.get(job.line) ?? NOTHING, tally));
    }
  };
  console.log(`seed ${seed}`);
  await Promise.all(Array.from({ length: Number(values.lanes) }, runLane));
  if (tallies.size > 0) console.log(`\n${toTable(tallies)}`);
  return isRight;
}

function planLine(line: string, seed: number): Job[] {
  const sides = findSides(line);
  return Array.from({ length: Number(values.rounds) }, (_, round) => {
    const plan = drawPlan(seed + round, line !== WITHOUT_DOWNGRADE);
    return { line, sides, plan };
  });
}

/** Returns undefined if the round failed. */
async function runJob({ line, sides, plan }: Job): Promise<Tally | undefined> {
  const start = performance.now();
  const { tally, problems, folder } = await runRound({ plan, line, sides, isKept: values.keep }).catch(
    (error: unknown) => ({
      tally: NOTHING,
      problems: [messageOf(error)],
      folder: undefined,
    }),
  );
  const seconds = ((performance.now() - start) / 1_000).toFixed(0);
  const { seed, profile, stages } = plan;
  const incidents = stages.flatMap((stage) => stage.incidents.map(({ kind }) => kind));
  const way = stages[0]?.change?.way === "in place" ? "in place" : "by new members";
  const head = `${line} seed ${seed}, ${way}, ${profile}, ${incidents.join(", ")}`;
  if (problems.length === 0) {
    const gap = (tally.gapMs / 1_000).toFixed(1);
    console.log(`${head}: ${tally.writes} writes, none lost, at most ${gap} s without one; ${seconds} s`);
    if (folder !== undefined) console.log(`  logs and history: ${folder}`);
    return tally;
  }
  console.log(`${head}: FAILED after ${seconds} s`);
  for (const problem of problems.slice(0, MAX_PROBLEMS)) console.log(`  ${problem}`);
  if (problems.length > MAX_PROBLEMS) console.log(`  and ${problems.length - MAX_PROBLEMS} more`);
  if (folder !== undefined) console.log(`  logs and history: ${folder}`);
  console.log(`  run again: npm run suite -- mixed --versions ${line} --rounds 1 --seed ${seed}`);
  return undefined;
}

// Exiting kills the child processes and removes the temporary folders.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.log(`the comparison failed: ${messageOf(error)}`);
  process.exitCode = 1;
}

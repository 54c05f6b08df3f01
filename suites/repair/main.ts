/**
 * `npm run suite -- repair [--seed N] [--count N]`: damages one member until it has repaired itself `count` times. Fails
 * if it does not return, if a hash differs, or if a write is lost or fails at another member.
 */
import { parseArgs } from "node:util";
import { Prng } from "@quorate/base";
import { drawSeed } from "@quorate/testkit";
import { RepairTrial } from "./repair-trial.ts";

/** Many damages hit a free page, or one that the next commit replaces. */
const MAX_DAMAGES_PER_REPAIR = 10;

const { values } = parseArgs({ options: { seed: { type: "string" }, count: { type: "string", default: "50" } } });
const [seed, count] = [Number(values.seed ?? drawSeed()), Number(values.count)];
if (!Number.isSafeInteger(seed) || !Number.isSafeInteger(count) || count < 1) {
  process.stderr.write("--seed and --count must be whole numbers, and --count at least 1\n");
  process.exit(2);
}
const print = (line: string): void => void process.stdout.write(`${line}\n`);
print(`seed=${seed}`);
const totals = {
  repaired: 0,
  harmless: 0,
  crashes: 0,
  writes: 0,
  "writes failed with a crashed leader": 0,
  problems: 0,
};
const trial = await RepairTrial.start();
try {
  for (let round = 0; totals.repaired < count && round < MAX_DAMAGES_PER_REPAIR * count; round++) {
    const situation = { isRunning: totals.repaired % 2 === 1, isLeader: totals.repaired % 4 < 2 };
    const result = await trial.round(new Prng(`${seed} ${round}`), situation);
    const { damage, isRepaired, exits, failedWrites } = result;
    // A leader that the kernel kills cannot hand over. The writes that it had received fail, as after kill -9.
    const isExcused = situation.isRunning && situation.isLeader && exits.some((exit) => typeof exit === "string");
    const problems = [...result.problems, ...(isExcused ? [] : failedWrites)];
    totals[isRepaired ? "repaired" : "harmless"]++;
    totals.crashes += exits.length;
    totals.writes += result.writes;
    totals["writes failed with a crashed leader"] += isExcused ? failedWrites.length : 0;
    totals.problems += problems.length;
    const who = `${situation.isRunning ? "running" : "stopped"} ${situation.isLeader ? "leader" : "follower"}`;
    const outcome = [...exits.map((exit) => `exit ${exit}`), isRepaired ? "repaired" : "no repair needed", ...problems];
    print(`${round} ${who}, ${damage}: ${outcome.join("; ")}`);
  }
} finally {
  await trial.stop();
}
for (const [name, total] of Object.entries(totals)) print(`${`${total}`.padStart(6)} ${name}`);
if (totals.problems > 0 || totals.repaired < count) process.exitCode = 1;

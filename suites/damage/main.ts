/**
 * `npm run suite -- damage [--seed N] [--count N] [--only I] [--jobs N]`: fails if a random damage of a data directory is
 * silent or unexplained.
 */
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { drawSeed } from "@quorate/testkit";
import { isFailure, runCampaign, type Verdict } from "./campaign.ts";

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { seed: text, count: text, only: text, jobs: text } });

function numberOf(name: keyof typeof values, fallback: number, least: number): number {
  const number = Number(values[name] ?? fallback);
  if (Number.isSafeInteger(number) && number >= least) return number;
  process.stderr.write(`--${name} must be a whole number, at least ${least}\n`);
  process.exit(2);
}

const seed = numberOf("seed", drawSeed(), 0);
const isSingle = values.only !== undefined;
const indexes = isSingle ? [numberOf("only", 0, 0)] : Array.from({ length: numberOf("count", 1_000, 1) }, (_, i) => i);
const counts = new Map<Verdict, number>([
  ["silent", 0],
  ["unexplained", 0],
]);
process.stdout.write(`seed=${seed}\n`);
await runCampaign({
  seed,
  indexes,
  jobs: numberOf("jobs", 2 * availableParallelism(), 1),
  keepsDirectories: isSingle,
  report: (result) => {
    const { index, verdict, details } = result;
    counts.set(verdict, (counts.get(verdict) ?? 0) + 1);
    if (isFailure(result)) process.exitCode = 1;
    if (isSingle || isFailure(result)) process.stdout.write(`${index} ${verdict}: ${details}\n`);
  },
});
for (const [verdict, count] of counts) process.stdout.write(`${`${count}`.padStart(6)} ${verdict}\n`);

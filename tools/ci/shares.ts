/** Divides the jobs that are not fixed into shares of equal length, and holds the longest run against the budget. */
import { type Durations, estimateMs } from "./durations.ts";
import type { Job } from "./jobs.ts";

/** More shares make a run shorter, but a broken test is then noticed later. */
export const SHARES = 7;
const BUDGET_MINUTES = 40;
/** What `npm ci` and .ci/install add on a new machine. It is not in the table, since most runs have nothing to install. */
const SETUP_MINUTES = 9;
const MINUTE_MS = 60_000;

/** Gives each job, the longest first, to the share that is shortest so far. */
export function divide(jobs: readonly Job[], durations: Durations): Job[][] {
  const shares = Array.from({ length: SHARES }, () => ({ ms: 0, jobs: [] as Job[] }));
  const rotating = jobs.filter(({ isFixed }) => !isFixed).map((job) => ({ job, ms: estimateMs([job], durations) }));
  for (const { job, ms } of rotating.sort((a, b) => b.ms - a.ms)) {
    const shortest = shares.reduce((best, share) => (share.ms < best.ms ? share : best));
    shortest.ms += ms;
    shortest.jobs.push(job);
  }
  return shares.map((share) => share.jobs);
}

/** Returns the share, counted from 1, for the hash of a git tree. A new commit message or date does not change it. */
export function shareOfTree(hash: string): number {
  return 1 + Number(BigInt(`0x${hash}`) % BigInt(SHARES));
}

export function checkBudget(jobs: readonly Job[], durations: Durations): { isMet: boolean; text: string } {
  const minutesOf = (some: readonly Job[]): number => estimateMs(some, durations) / MINUTE_MS;
  const fixed = SETUP_MINUTES + minutesOf(jobs.filter(({ isFixed }) => isFixed));
  const largest = Math.max(...divide(jobs, durations).map(minutesOf));
  const isMet = fixed + largest <= BUDGET_MINUTES;
  const text = `ci: the fixed part takes ${fixed.toFixed(1)} and the largest share ${largest.toFixed(1)} of ${BUDGET_MINUTES} minutes`;
  const advice = "That exceeds the budget. Make tests cheaper, split a long job, or add a share in tools/ci/shares.ts.";
  return { isMet, text: isMet ? text : `${text}\n${advice}` };
}

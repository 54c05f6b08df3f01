/**
 * The table of durations says how long each job takes on the reference machine: two slow cores, on which `npm test`
 * takes about 220 s. This file estimates the length of a run from that table, and refreshes it. It never reads a clock.
 */
import type { Times } from "../runner/test-times.ts";
import type { Job } from "./jobs.ts";

export type Durations = ReadonlyMap<string, Times>;

/** A job that is not in the table counts as a typical test of a real cluster. */
const DEFAULT_TIMES: Times = { wallMs: 20_000, cpuMs: 10_000 };
/** While tests run side by side, this many cores are busy on average. */
const BUSY_CORES = 1.7;
/** Other tests use the time in which a test waits, so only this part of its wall time counts. */
const WAITING_WEIGHT = 0.1;
/** Shorter jobs are measured too roughly to compare two machines, and so are fewer jobs. */
const MIN_COMPARED_MS = 2_000;
const MIN_COMPARED_JOBS = 10;

export function timesOf({ name }: Job, durations: Durations): Times {
  return durations.get(name) ?? DEFAULT_TIMES;
}

/** Returns the time that these jobs add to a run. */
export function estimateMs(jobs: readonly Job[], durations: Durations): number {
  return jobs.reduce((sum, job) => sum + addedMs(job, timesOf(job, durations)), 0);
}

function addedMs({ part }: Job, { wallMs, cpuMs }: Times): number {
  switch (part) {
    case "files":
      return Math.max(cpuMs / BUSY_CORES, wallMs * WAITING_WEIGHT);
    // These parts compute beside another step, so their wall time says little.
    case "sample":
    case "install":
    case "simulations":
      return cpuMs / BUSY_CORES;
    case "artifacts":
    case "clusters":
    case "alone":
      return wallMs;
  }
}

/**
 * Returns the table with new measurements, and without the jobs that no longer exist. Times from a fast machine would
 * make the budget look larger, so the time spent computing is first converted to the reference machine.
 */
export function refresh(jobs: readonly Job[], durations: Durations, measured: Durations): Durations {
  const speed = relativeSpeed(durations, measured);
  const convert = ({ wallMs, cpuMs }: Times): Times => ({
    wallMs: wallMs + (speed - 1) * Math.min(wallMs, cpuMs),
    cpuMs: speed * cpuMs,
  });
  const refreshed = new Map<string, Times>();
  for (const name of jobs.map((job) => job.name).sort()) {
    const times = measured.get(name);
    const row = times === undefined ? durations.get(name) : convert(times);
    if (row !== undefined) refreshed.set(name, row);
  }
  return refreshed;
}

/** Most jobs are unchanged since the last measurement, so the median ratio of CPU times is that of the machines. */
function relativeSpeed(durations: Durations, measured: Durations): number {
  const ratios = [...measured].flatMap(([name, { cpuMs }]) => {
    const knownMs = durations.get(name)?.cpuMs ?? 0;
    return knownMs >= MIN_COMPARED_MS && cpuMs > 0 ? [knownMs / cpuMs] : [];
  });
  return ratios.length < MIN_COMPARED_JOBS ? 1 : ratios.sort((a, b) => a - b)[ratios.length >> 1]!;
}

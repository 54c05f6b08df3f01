/** Decides when each test process starts, and at which priority. */
import { availableParallelism, cpus } from "node:os";

/** So many processes run at a normal priority, however busy the machine is. */
export const MIN_RUNNING = 2;
/** Tests that wait side by side may all become busy at once, so their number is limited. */
export const MAX_RUNNING: number = Math.min(2 * availableParallelism() + 1, 12);
/** With fewer processes to go, one at a low priority could be the last to end, by minutes on a busy machine. */
export const MIN_WAITING_FOR_LOW = 60;
const SAMPLE_MS = 500;
const MIN_SPARE_SHARE = 0.35;

export type Priority = "normal" | "low";

/** Each list runs in order. */
export type TestProcesses<T> = {
  /** These fail if they do not get the processor. They run at the end, one at a time. */
  readonly alone: readonly T[];
  /** These have no deadline and read no clock, so they pass however slowly they run. */
  readonly computing: readonly T[];
  readonly others: readonly T[];
};

/**
 * Tests of clusters mostly wait, so one more process starts whenever the machine has time to spare. A lane of low
 * priority gives the remaining time to the computing tests without delaying the others. What it leaves runs last.
 */
export async function runInLanes<T>(
  processes: TestProcesses<T>,
  run: (process: T, priority: Priority) => Promise<void>,
  watch: typeof watchSpareTime = watchSpareTime,
): Promise<void> {
  const [computing, others] = [[...processes.computing], [...processes.others]];
  let running = 0;
  const normalLane = async (): Promise<void> => {
    do {
      const next = others.shift() ?? computing.shift();
      if (next === undefined) return;
      running++;
      await run(next, "normal");
    } while (--running < MIN_RUNNING);
  };
  const lowLane = async (): Promise<void> => {
    while (others.length >= MIN_WAITING_FOR_LOW && computing.length > 0) await run(computing.shift()!, "low");
  };
  const lanes = [...Array.from({ length: MIN_RUNNING }, normalLane), lowLane()];
  const stop = watch(() => {
    if (running < MAX_RUNNING) lanes.push(normalLane());
  });
  // The loop also visits the lanes that are added while it waits.
  for (const lane of lanes) await lane;
  stop();
  for (const next of processes.alone) await run(next, "normal");
}

/** Calls `onSpare` after each period in which the processors had time to spare. Returns a function that stops it. */
function watchSpareTime(onSpare: () => void): () => void {
  let last = processorTimes();
  const timer = setInterval(() => {
    const now = processorTimes();
    if (now.spare - last.spare > MIN_SPARE_SHARE * (now.all - last.all)) onSpare();
    last = now;
  }, SAMPLE_MS);
  return () => clearInterval(timer);
}

/** The time of processes with a low priority counts as spare. */
function processorTimes(): { spare: number; all: number } {
  const sum = { spare: 0, all: 0 };
  for (const { times } of cpus()) {
    sum.spare += times.idle + times.nice;
    sum.all += times.idle + times.nice + times.user + times.sys;
  }
  return sum;
}

/** Runs long work in slices, and yields to the event loop between them. */
import { setImmediate } from "node:timers/promises";

/** A slice ends after this long. The caller decides how often the clock is checked. */
const SLICE_MS = 2;

/** Measures the time since the work last yielded to the event loop. */
export class Slices {
  #start = performance.now();

  /** Whether the slice has used up its time. If so, await `pause`. */
  get isOver(): boolean {
    return performance.now() - this.#start >= SLICE_MS;
  }

  async pause(): Promise<void> {
    await setImmediate();
    this.#start = performance.now();
  }
}

/** Runs `work` to completion in slices. Returns undefined if `isStopped` returns true between two slices. */
export function inSlices<T>(work: Generator<void, T, void>): Promise<T>;
export function inSlices<T>(work: Generator<void, T, void>, isStopped?: () => boolean): Promise<T | undefined>;
export async function inSlices<T>(work: Generator<void, T, void>, isStopped?: () => boolean): Promise<T | undefined> {
  const slices = new Slices();
  await slices.pause();
  for (let step = work.next(); ; step = work.next()) {
    if (step.done === true) return step.value;
    if (!slices.isOver) continue;
    await slices.pause();
    if (isStopped?.() === true) return undefined;
  }
}

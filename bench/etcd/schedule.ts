/** Open loops at low rates: calls start when they are due, whether or not earlier ones have returned. */
import { setTimeout as delay } from "node:timers/promises";
import type { Prng } from "@quorate/base";

/** Allows for the rounding of a rate such as 1 / 3. */
const ROUNDING = 1e-9;

/**
 * Milliseconds from the start: one time in each whole interval. It is the middle, or with `random` any point, so that
 * calls do not keep step with a member's timers.
 */
export function dueTimes(perSecond: number, seconds: number, random?: Prng): number[] {
  const length = Math.floor(perSecond * seconds + ROUNDING);
  const offset = (): number => (random === undefined ? 0.5 : random.uint32() / 2 ** 32);
  return Array.from({ length }, (_, i) => ((i + offset()) * 1_000) / perSecond);
}

/** Returns the results of all calls. */
export async function runAt<T>(timesMs: readonly number[], call: (index: number) => T | Promise<T>): Promise<T[]> {
  const startedAt = performance.now();
  const calls: (T | Promise<T>)[] = [];
  for (const [index, timeMs] of timesMs.entries()) {
    const leftMs = startedAt + timeMs - performance.now();
    if (leftMs > 0) await delay(leftMs);
    calls.push(call(index));
  }
  return Promise.all(calls);
}

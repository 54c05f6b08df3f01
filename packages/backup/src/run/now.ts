/** Reads both clocks of the host. */
import type { Instant } from "./clock.ts";

export function now(): Instant {
  return { wallMs: Date.now(), monotonicMs: performance.now() };
}

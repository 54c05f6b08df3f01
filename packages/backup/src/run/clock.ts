/** Relates the two clocks. Files have times of the wall clock, which can jump, so durations use the monotonic one. */

export type Instant = { readonly wallMs: number; readonly monotonicMs: number };

/** The monotonic time of something that has not happened, or whose time is unknown. Its age is infinite. */
export const NEVER: number = Number.NEGATIVE_INFINITY;

/** The monotonic time of a time in a file. One in the future shows that a clock was wrong, and so says nothing. */
export function monotonicOf(wallMs: number | undefined, now: Instant): number {
  return wallMs === undefined || wallMs > now.wallMs ? NEVER : now.monotonicMs - (now.wallMs - wallMs);
}

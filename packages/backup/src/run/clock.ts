/**
 * Converts wall-clock time to monotonic time. Files are dated by the wall clock, but that clock can jump, so durations
 * use the monotonic clock.
 */

export type Instant = { readonly wallMs: number; readonly monotonicMs: number };

/** The monotonic time of something that has not happened, or whose time is unknown. Its age is infinite. */
export const NEVER: number = Number.NEGATIVE_INFINITY;

/** Converts a file's timestamp to monotonic time. A timestamp in the future cannot be trusted, and gives `NEVER`. */
export function monotonicOf(wallMs: number | undefined, now: Instant): number {
  return wallMs === undefined || wallMs > now.wallMs ? NEVER : now.monotonicMs - (now.wallMs - wallMs);
}

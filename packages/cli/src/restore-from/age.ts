/** Formats the age of a restored state, for the member's log and for `status`. */
import { formatGoDuration } from "@quorate/flags";

/** The two times come from different hosts' clocks, so a negative age is shown as zero. */
export function formatAge(savedMs: number, restoredMs: number): string {
  return formatGoDuration(1_000 * Math.max(0, Math.round((restoredMs - savedMs) / 1_000)));
}

/**
 * Lets the default distance between snapshots follow the size of the state. A snapshot costs in proportion to the
 * state, so at a fixed count of commands a large state would be written all the time. But the log is in memory, and a
 * restart applies it again, so both its size and its length have a limit.
 */
import type { Limits } from "../limits.ts";

/** A stretch of the log, which ends at whichever limit comes first. */
export type LogStretch = { readonly entries: number; readonly bytes: number };

export function longLogFor(stateBytes: number, limits: Limits): LogStretch {
  const entries = Math.min(Math.floor(stateBytes / limits.stateBytesPerEntry), limits.longLogEntries);
  return { entries, bytes: limits.longLogBytes };
}

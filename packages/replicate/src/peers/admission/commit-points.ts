/**
 * Compares this replica's log with the last entry that a peer has committed.
 *
 * A leader has every committed entry, unless a majority has lost data. Raft would not notice that: a follower never
 * compares entries that it has committed, so it would continue its own history with the leader's later entries.
 */
import { crc32c, EMPTY_BYTES } from "@quorate/base";
import { EntryType } from "@quorate/proto";
import type { SizedLog } from "../../loop/sized-log.ts";
import type { CommitPoint } from "../status.ts";
import type { LogHolder } from "./lost-data.ts";

function commitIndexOf({ log, appliedIndex }: LogHolder): number {
  const known = Math.max(log.initialState().hardState.commit, appliedIndex(), log.firstIndex() - 1);
  return Math.min(known, log.lastIndex());
}

/** @param last is returned if it is still current, which saves reading its entry. */
export function commitPointOf(self: LogHolder, last?: CommitPoint): CommitPoint {
  const index = commitIndexOf(self);
  return last?.index === index ? last : { index, term: self.log.term(index), checksum: checksumAt(self.log, index) };
}

/** Returns true if the log has another entry at the point's index, which must not be beyond its end. */
export function differsAt(log: SizedLog, point: CommitPoint): boolean {
  if (point.index < log.firstIndex() - 1) return false;
  if (log.term(point.index) !== point.term) return true;
  const own = checksumAt(log, point.index);
  return own !== undefined && point.checksum !== undefined && own !== point.checksum;
}

/** Returns true if this replica has committed another entry at the point's index. */
export function contradicts(self: LogHolder, point: CommitPoint): boolean {
  return point.index <= commitIndexOf(self) && differsAt(self.log, point);
}

/**
 * Returns whether this leader lacks an entry that a peer has committed, or undefined if it cannot tell yet.
 * @param sentIndex the last entry that it has sent, which may not be on its own disk yet.
 */
export function leaderLacks(self: LogHolder, point: CommitPoint, sentIndex: number): boolean | undefined {
  const { log } = self;
  if (point.index <= commitIndexOf(self)) return differsAt(log, point);
  const { term } = log.initialState().hardState;
  // This leader may have been deposed. But once it has committed an entry, all later leaders have its log up to there,
  // and only it can add entries of its term.
  if (point.term > term || log.term(commitIndexOf(self)) !== term) return undefined;
  if (point.index <= log.lastIndex()) return differsAt(log, point);
  return point.index > sentIndex || undefined;
}

/** Changes of the members have no checksum, because each first member writes the URLs from its own options. */
function checksumAt(log: SizedLog, index: number): number | undefined {
  const [entry] = index < log.firstIndex() ? [] : log.entries(index, index + 1, Number.POSITIVE_INFINITY);
  return entry?.type === EntryType.EntryNormal ? crc32c(entry.data ?? EMPTY_BYTES) : undefined;
}

/** Compacts the log in memory after a snapshot, but keeps the entries that followers are likely to need. */
import type { Logger } from "@quorate/base";
import type { Status } from "@quorate/raft";
import { LIMITS } from "../limits.ts";
import { longLogOf, maxBytesOf, type Schedule } from "./schedule.ts";

/** Compaction keeps this many entries before the snapshot, so that a slightly lagging follower needs no snapshot. */
export const SNAPSHOT_CATCH_UP_ENTRIES = 5_000;
/**
 * A follower that receives a snapshot also needs the entries after that snapshot. The leader keeps those entries, up to
 * this size and `retainedEntries`. Beyond that, the follower gets another snapshot. A large state takes longer to send,
 * so the size is raised to `snapshotBytes` if that is larger.
 */
const MAX_RETAINED_BYTES = 64 * 1024 * 1024;

export type RetentionDeps = Schedule & {
  /** The number of entries that are kept before a snapshot. Default: SNAPSHOT_CATCH_UP_ENTRIES. */
  readonly catchUpEntries?: number;
  readonly retainedEntries?: number;
  readonly logger: Logger;
};

export class LogRetention {
  readonly #deps: RetentionDeps;
  /** The index of the snapshot that was sent to each follower. An entry is removed when its follower has caught up. */
  readonly #sent = new Map<bigint, number>();

  constructor(deps: RetentionDeps) {
    this.#deps = deps;
  }

  snapshotSent(follower: bigint, index: number): void {
    this.#sent.set(follower, index);
  }

  /** Called when the snapshot at `index` is durable. `progress` is what raft knows of the followers. */
  compact(index: number, progress: Status["progress"] | undefined): void {
    const { log, logger } = this.#deps;
    const compactIndex = this.#retainForFollowers(this.#catchUpStart(index), progress);
    if (compactIndex < log.firstIndex()) return;
    log.compact(compactIndex);
    logger.info(`compacted log at index ${compactIndex}`);
  }

  /** Returns the index up to which the log may be compacted. Some entries before `index` stay for lagging followers. */
  #catchUpStart(index: number): number {
    const { log, catchUpEntries = SNAPSHOT_CATCH_UP_ENTRIES } = this.#deps;
    const { entries, bytes } = longLogOf(this.#deps);
    const maxBytes = maxBytesOf(this.#deps);
    return Math.min(
      log.startWithin(index, catchUpEntries, maxBytes / 2),
      log.startWithin(index, Math.floor(entries / 2), Math.min(bytes, maxBytes) / 2),
    );
  }

  /** Lowers the compaction index `wanted` if a follower was sent a snapshot and still needs the entries after it. */
  #retainForFollowers(wanted: number, progress: Status["progress"] | undefined): number {
    let index = wanted;
    for (const [id, sent] of this.#sent) {
      const match = progress?.get(id)?.match;
      const needed = Math.max(sent, match ?? wanted);
      if (match === undefined || match >= Math.max(sent, wanted) || !this.#canRetain(needed, wanted))
        this.#sent.delete(id);
      else index = Math.min(index, needed);
    }
    return index;
  }

  #canRetain(after: number, upTo: number): boolean {
    const { log, retainedEntries = LIMITS.retainedEntries } = this.#deps;
    const count = upTo - after;
    if (count <= 0) return true;
    if (count > retainedEntries || after + 1 < log.firstIndex()) return false;
    return log.bytesBetween(after, upTo) <= Math.max(MAX_RETAINED_BYTES, this.#deps.snapshotBytes?.() ?? 0);
  }
}

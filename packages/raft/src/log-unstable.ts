/**
 * The unstable part of the log: entries, and a received snapshot, that are not yet known to be durable.
 *
 *      storage            entries (unstable)
 *   ... 5 | 6 | 7  ||  8 | 9 | 10 | 11 | 12
 *                      ^           ^
 *                      offset      offsetInProgress: 8..10 are being written, 11 and 12 wait for a Ready
 */
import { assert, type Logger } from "@quorate/base";
import type { Entry, Snapshot } from "@quorate/proto";
import { sliceLimited } from "./entries.ts";
import type { EntryId, Index, Term } from "./types.ts";

export class Unstable {
  /** A snapshot that replaces the whole log before `offset`; its metadata index is offset - 1. */
  snapshot: Snapshot | undefined;
  /** entries[i] has index offset + i. */
  entries: Entry[] = [];
  offset: Index;
  /** True if the snapshot was returned in a Ready and is being written. */
  snapshotInProgress = false;
  /**
   * Entries before this index are already being written.
   * Invariant: offset <= offsetInProgress <= offset + entries.length.
   */
  offsetInProgress: Index;
  readonly #logger: Logger;

  constructor(offset: Index, logger: Logger) {
    this.offset = offset;
    this.offsetInProgress = offset;
    this.#logger = logger;
  }

  maybeFirstIndex(): Index | undefined {
    return this.snapshot === undefined ? undefined : this.snapshot.metadata.index + 1;
  }

  maybeLastIndex(): Index | undefined {
    if (this.entries.length > 0) return this.offset + this.entries.length - 1;
    return this.snapshot?.metadata.index;
  }

  /** The term at `index` if it is in the unstable part. */
  maybeTerm(index: Index): Term | undefined {
    if (index < this.offset) {
      const metadata = this.snapshot?.metadata;
      return metadata?.index === index ? metadata.term : undefined;
    }
    return this.entries[index - this.offset]?.term;
  }

  /** The entries that are not being written yet. */
  nextEntries(): Entry[] {
    const inProgress = this.offsetInProgress - this.offset;
    return inProgress === 0 ? this.entries.slice() : this.entries.slice(inProgress);
  }

  hasNextEntries(): boolean {
    return this.offsetInProgress - this.offset < this.entries.length;
  }

  /** The snapshot, unless it is already being written. */
  nextSnapshot(): Snapshot | undefined {
    return this.snapshotInProgress ? undefined : this.snapshot;
  }

  /** Marks all entries and the snapshot as being written. */
  acceptInProgress(): void {
    if (this.entries.length > 0) this.offsetInProgress = this.offset + this.entries.length;
    if (this.snapshot !== undefined) this.snapshotInProgress = true;
  }

  /**
   * Drops the entries up to `id`, which are now durable. A new leader may have replaced the entry at `id.index` during
   * the write (the ABA problem). The replacement has a different term and is not durable yet, so in that case nothing
   * is dropped.
   */
  stableTo(id: EntryId): void {
    const term = this.maybeTerm(id.index);
    if (term === undefined) {
      this.#logger.info(`entry at index ${id.index} missing from unstable log; ignoring`);
      return;
    }
    if (id.index < this.offset) {
      this.#logger.info(`entry at index ${id.index} matched unstable snapshot; ignoring`);
      return;
    }
    if (term !== id.term) {
      this.#logger.info(
        `entry at (index,term)=(${id.index},${id.term}) mismatched with entry at (${id.index},${term}) in unstable log; ignoring`,
      );
      return;
    }
    const count = id.index + 1 - this.offset;
    this.entries = count === this.entries.length ? [] : this.entries.slice(count);
    this.offset = id.index + 1;
    this.offsetInProgress = Math.max(this.offsetInProgress, this.offset);
  }

  stableSnapshotTo(index: Index): void {
    if (this.snapshot?.metadata.index !== index) return;
    this.snapshot = undefined;
    this.snapshotInProgress = false;
  }

  /** Replaces the contents with a received snapshot. */
  restore(snapshot: Snapshot): void {
    this.offset = snapshot.metadata.index + 1;
    this.offsetInProgress = this.offset;
    this.entries = [];
    this.snapshot = snapshot;
    this.snapshotInProgress = false;
  }

  /** Appends entries. Existing entries from the first new index on are discarded. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const from = entries[0]!.index;
    const end = this.offset + this.entries.length;
    if (from === end) {
      for (let i = 0; i < entries.length; i++) this.entries.push(entries[i]!);
    } else if (from <= this.offset) {
      this.#logger.info(`replace the unstable entries from index ${from}`);
      this.entries = entries.slice();
      this.offset = from;
      this.offsetInProgress = from;
    } else {
      assert(from < end, "unstable entries must not have a gap");
      this.#logger.info(`truncate the unstable entries before index ${from}`);
      this.entries.length = from - this.offset;
      for (let i = 0; i < entries.length; i++) this.entries.push(entries[i]!);
      this.offsetInProgress = Math.min(this.offsetInProgress, from);
    }
  }

  /**
   * Returns the entries in [lo, hi) that fit in `maxSize`, but at least one. The whole range must be in `this.entries`.
   */
  slice(lo: Index, hi: Index, maxSize: number = Number.POSITIVE_INFINITY): Entry[] {
    assert(lo <= hi, "invalid unstable.slice");
    assert(lo >= this.offset, "unstable.slice below offset");
    assert(hi <= this.offset + this.entries.length, "unstable.slice out of bound");
    return sliceLimited(this.entries, lo - this.offset, hi - this.offset, maxSize);
  }
}

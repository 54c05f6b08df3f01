/**
 * A member's raft log: stable storage and the unstable entries as one sequence, with the committed, applying and
 * applied indexes. It knows nothing about roles or peers.
 *
 * Invariants: applied <= applying <= committed <= lastIndex; committed never decreases.
 */
import { assert, fail, hasCode, type Logger } from "@quorate/base";
import type { Entry, Snapshot } from "@quorate/proto";
import { entriesSize } from "./entries.ts";
import { compacted, RaftError, unavailable } from "./errors.ts";
import { Unstable } from "./log-unstable.ts";
import type { Storage } from "./storage.ts";
import type { EntryId, Index, LogSlice, Term } from "./types.ts";

export class RaftLog {
  readonly storage: Storage;
  readonly unstable: Unstable;
  /** Highest index known to be durable on a quorum. */
  committed: Index;
  /** Highest index returned to the application to be applied. */
  applying: Index;
  /** Highest index that the application applied. */
  applied: Index;
  /**
   * Entries after this index must not be applied yet, even if they are committed. The limit is set only while one of
   * two voters is being removed (see last-voter.ts).
   */
  applyLimit: Index = Number.POSITIVE_INFINITY;
  readonly #logger: Logger;
  /** Limit on the encoded size of the entries that are being applied. */
  readonly #maxApplyingEntriesSize: number;
  #applyingEntriesSize = 0;
  /** True while raft holds back committed entries because the application has not finished the earlier entries. */
  applyingEntriesPaused = false;

  constructor(storage: Storage, logger: Logger, maxApplyingEntriesSize: number = Number.POSITIVE_INFINITY) {
    this.storage = storage;
    this.#logger = logger;
    this.#maxApplyingEntriesSize = maxApplyingEntriesSize;
    const before = storage.firstIndex() - 1;
    this.unstable = new Unstable(storage.lastIndex() + 1, logger);
    this.committed = before;
    this.applying = before;
    this.applied = before;
  }

  toString(): string {
    const { offset, offsetInProgress, entries } = this.unstable;
    return (
      `committed=${this.committed}, applied=${this.applied}, applying=${this.applying}, unstable.offset=${offset}, ` +
      `unstable.offsetInProgress=${offsetInProgress}, len(unstable.Entries)=${entries.length}`
    );
  }

  firstIndex(): Index {
    return this.unstable.maybeFirstIndex() ?? this.storage.firstIndex();
  }

  lastIndex(): Index {
    return this.unstable.maybeLastIndex() ?? this.storage.lastIndex();
  }

  lastEntryId(): EntryId {
    const index = this.lastIndex();
    const term = this.termOrUndefined(index);
    if (term === undefined) fail(`unexpected error when getting the last term at ${index}`);
    return { term, index };
  }

  /**
   * Returns the term of the entry at `index`, which must be in [firstIndex - 1, lastIndex].
   * @throws RaftError `Compacted` for an index below that range, and `Unavailable` for an index above it.
   */
  term(index: Index): Term {
    const unstable = this.unstable.maybeTerm(index);
    if (unstable !== undefined) return unstable;
    if (index + 1 < this.firstIndex()) throw compacted();
    if (index > this.lastIndex()) throw unavailable();
    return this.storage.term(index);
  }

  /** Like `term`, but returns undefined for an index that is compacted or past the end. */
  termOrUndefined(index: Index): Term | undefined {
    const unstable = this.unstable.maybeTerm(index);
    if (unstable !== undefined) return unstable;
    if (index + 1 < this.firstIndex() || index > this.lastIndex()) return undefined;
    try {
      return this.storage.term(index);
    } catch (error) {
      if (isOutOfLog(error)) return undefined;
      throw error;
    }
  }

  matchTerm(id: EntryId): boolean {
    return this.termOrUndefined(id.index) === id.term;
  }

  /**
   * Returns true if a log whose last entry is `other` is at least as up to date as this log. The log with the higher
   * last term is more up to date. If the terms are equal, the longer log is more up to date. Members vote only for
   * candidates that pass this test, so every leader has all committed entries (thesis 3.6.1).
   */
  isUpToDate(other: EntryId): boolean {
    const last = this.lastEntryId();
    return other.term > last.term || (other.term === last.term && other.index >= last.index);
  }

  /**
   * The follower's consistency check (thesis 3.5): if the log contains `slice.prev`, appends the leader's entries in
   * place of any conflicting ones, and advances the commit index.
   * @returns The index of the last entry that the leader sent, or undefined if the check fails.
   */
  maybeAppend(slice: LogSlice, leaderCommit: Index): Index | undefined {
    if (!this.matchTerm(slice.prev)) return undefined;
    const lastNew = slice.prev.index + slice.entries.length;
    const conflict = this.findConflict(slice.entries);
    if (conflict !== 0) {
      if (conflict <= this.committed) {
        throw new RaftError(
          "InvalidMessage",
          `entry ${conflict} conflict with committed entry [committed(${this.committed})]`,
        );
      }
      this.append(slice.entries.slice(conflict - slice.prev.index - 1));
    }
    this.commitTo(Math.min(leaderCommit, lastNew));
    return lastNew;
  }

  /**
   * Appends entries to the in-memory end of the log. Existing entries at or after the first new index are discarded,
   * and must not be committed.
   */
  append(entries: readonly Entry[]): Index {
    const first = entries[0];
    if (first !== undefined) {
      const after = first.index - 1;
      if (after < this.committed) fail(`after(${after}) is out of range [committed(${this.committed})]`);
      this.unstable.truncateAndAppend(entries);
    }
    return this.lastIndex();
  }

  /**
   * Returns the index of the first given entry that is missing from the log or has a different term there. Returns 0 if
   * all entries match.
   */
  findConflict(entries: readonly Entry[]): Index {
    for (const { term, index } of entries) {
      const held = this.termOrUndefined(index);
      if (held === term) continue;
      if (index <= this.lastIndex()) {
        this.#logger.info(`found conflict at index ${index} [existing term: ${held ?? 0}, conflicting term: ${term}]`);
      }
      return index;
    }
    return 0;
  }

  /**
   * Finds the last entry at which this log could match a peer's log, given that the peer has `term` at `index`. Terms
   * never decrease along a log, so the result is the last entry up to `index` whose term is at most `term`. If the
   * search reaches an index that is compacted or past the end of the log, it returns that index with term 0.
   */
  findConflictByTerm(index: Index, term: Term): EntryId {
    for (let i = index; i > 0; i--) {
      const held = this.termOrUndefined(i);
      if (held === undefined) return { index: i, term: 0 };
      if (held <= term) return { index: i, term: held };
    }
    return { index: 0, term: 0 };
  }

  /**
   * Advances the commit index to `id` if the log has that entry. The leader passes its own term, because an entry of an
   * earlier term must not be committed by counting replicas (thesis 3.6.2).
   */
  maybeCommit(id: EntryId): boolean {
    if (id.term === 0 || id.index <= this.committed || !this.matchTerm(id)) return false;
    this.commitTo(id.index);
    return true;
  }

  /**
   * Advances the commit index; a lower index is ignored.
   * @throws RaftError `CommitOutOfRange` if `index` is past the end of the log.
   */
  commitTo(index: Index): void {
    if (index <= this.committed) return;
    const last = this.lastIndex();
    if (index > last) {
      throw new RaftError(
        "CommitOutOfRange",
        `tocommit(${index}) is out of range [lastIndex(${last})]. Was the raft log corrupted, truncated, or lost?`,
      );
    }
    this.committed = index;
  }

  /**
   * Returns the entries that start at index `lo`, limited to `maxSize` encoded bytes.
   * @throws RaftError `Compacted`.
   */
  entries(lo: Index, maxSize: number): Entry[] {
    const last = this.lastIndex();
    return lo > last ? [] : this.slice(lo, last + 1, maxSize);
  }

  /**
   * Returns the entries in [lo, hi) that fit in `maxSize` encoded bytes, but at least one.
   * @throws RaftError `Compacted`.
   */
  slice(lo: Index, hi: Index, maxSize: number): Entry[] {
    this.#checkOutOfBounds(lo, hi);
    if (lo === hi) return [];
    const { offset } = this.unstable;
    if (lo >= offset) return this.unstable.slice(lo, hi, maxSize);
    const cut = Math.min(hi, offset);
    const stable = this.#stableEntries(lo, cut, maxSize);
    if (hi <= offset || stable.length < cut - lo) return stable;
    const size = maxSize === Number.POSITIVE_INFINITY ? 0 : entriesSize(stable);
    if (size >= maxSize) return stable;
    const rest = this.unstable.slice(offset, hi, maxSize - size);
    // `unstable.slice` returns at least one entry, even if it exceeds the limit. The result already has entries from
    // the storage, so leave the oversized entry out.
    if (rest.length === 1 && size + entriesSize(rest) > maxSize) return stable;
    return stable.concat(rest);
  }

  /** Visits [lo, hi) in pages of at most `pageSize` encoded bytes, until `visit` returns false. */
  scan(lo: Index, hi: Index, pageSize: number, visit: (page: readonly Entry[]) => boolean): void {
    for (let at = lo; at < hi;) {
      const page = this.slice(at, hi, pageSize);
      assert(page.length > 0, `got 0 entries in [${at}, ${hi})`);
      if (!visit(page)) return;
      at += page.length;
    }
  }

  // ---- entries to save ----

  nextUnstableEntries(): Entry[] {
    return this.unstable.nextEntries();
  }

  hasNextUnstableEntries(): boolean {
    return this.unstable.hasNextEntries();
  }

  hasNextOrInProgressUnstableEntries(): boolean {
    return this.unstable.entries.length > 0;
  }

  nextUnstableSnapshot(): Snapshot | undefined {
    return this.unstable.nextSnapshot();
  }

  hasNextOrInProgressSnapshot(): boolean {
    return this.unstable.snapshot !== undefined;
  }

  acceptUnstable(): void {
    this.unstable.acceptInProgress();
  }

  stableTo(id: EntryId): void {
    const isHeld = id.index >= this.unstable.offset && this.unstable.maybeTerm(id.index) === id.term;
    if (isHeld && this.storage.lastIndex() < id.index) {
      fail(
        `entry ${id.index} counts as saved, but storage.lastIndex() is ${this.storage.lastIndex()}: the entries of a Ready ` +
          "must be in the storage (storage.append) before advance, or before the responses of the append thread",
      );
    }
    this.unstable.stableTo(id);
  }

  stableSnapshotTo(index: Index): void {
    this.unstable.stableSnapshotTo(index);
  }

  // ---- entries to apply ----

  /**
   * Returns the next committed entries to apply, within the size limit. With `allowUnstable`, they may include entries
   * that are not on this member's disk yet.
   */
  nextCommittedEntries(allowUnstable: boolean): Entry[] {
    if (!this.hasNextCommittedEntries(allowUnstable)) return [];
    const budget = this.#maxApplyingEntriesSize - this.#applyingEntriesSize;
    assert(!(budget <= 0), "applying entry size is within its limit while not paused");
    return this.slice(this.applying + 1, this.#maxAppliableIndex(allowUnstable) + 1, budget);
  }

  hasNextCommittedEntries(allowUnstable: boolean): boolean {
    if (this.applyingEntriesPaused || this.hasNextOrInProgressSnapshot()) return false;
    return this.applying < this.#maxAppliableIndex(allowUnstable);
  }

  /**
   * Records that the entries up to `index`, of `size` encoded bytes, are being applied. The delivery of committed
   * entries pauses if the size limit is reached. It also pauses if `index` is below the last appliable index, because
   * then the next entry did not fit within the limit.
   */
  acceptApplying(index: Index, size: number, allowUnstable: boolean): void {
    if (this.committed < index) {
      fail(`applying(${index}) is out of range [prevApplying(${this.applying}), committed(${this.committed})]`);
    }
    this.applying = index;
    this.#applyingEntriesSize += size;
    this.applyingEntriesPaused =
      this.#applyingEntriesSize >= this.#maxApplyingEntriesSize || index < this.#maxAppliableIndex(allowUnstable);
  }

  /** Records that the entries up to `index`, of `size` encoded bytes, were applied. */
  appliedTo(index: Index, size: number): void {
    if (this.committed < index || index < this.applied) {
      fail(`applied(${index}) is out of range [prevApplied(${this.applied}), committed(${this.committed})]`);
    }
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.#applyingEntriesSize = Math.max(0, this.#applyingEntriesSize - size);
    this.applyingEntriesPaused = this.#applyingEntriesSize >= this.#maxApplyingEntriesSize;
  }

  snapshot(): Snapshot {
    return this.unstable.snapshot ?? this.storage.snapshot();
  }

  /** Replaces the log with a received snapshot. */
  restore(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    this.#logger.info(`log [${this}] starts to restore snapshot [index: ${index}, term: ${term}]`);
    assert(index > this.committed, "a restored snapshot is ahead of the commit index");
    this.committed = index;
    this.unstable.restore(snapshot);
  }

  #maxAppliableIndex(allowUnstable: boolean): Index {
    const index = allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
    return Math.min(index, this.applyLimit);
  }

  #stableEntries(lo: Index, hi: Index, maxSize: number): Entry[] {
    try {
      return this.storage.entries(lo, hi, maxSize);
    } catch (error) {
      if (hasCode(error, "Unavailable")) fail(`entries[${lo}:${hi}) is unavailable from storage`);
      throw error;
    }
  }

  #checkOutOfBounds(lo: Index, hi: Index): void {
    if (lo > hi) fail(`invalid slice ${lo} > ${hi}`);
    const first = this.firstIndex();
    if (lo < first) throw compacted();
    const last = this.lastIndex();
    if (hi > last + 1) fail(`slice[${lo},${hi}) out of bound [${first},${last}]`);
  }
}

function isOutOfLog(error: unknown): boolean {
  return hasCode(error, "Compacted") || hasCode(error, "Unavailable");
}

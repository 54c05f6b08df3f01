/**
 * A member's raft log: a `MemoryStorage` that stores its entries as encoded bytes. From oldest to newest, the log has
 * four parts:
 * - Compacted entries are gone.
 * - Unloaded entries have only their terms and sizes in memory. They are read from disk for a lagging follower.
 * - Resident entries are in memory as bytes. They are decoded when a lagging follower needs them.
 * - Entries that are waiting to be applied are resident, and are also cached as decoded objects.
 */
import { assert } from "@quorate/base";
import type { Entry, Snapshot } from "@quorate/proto";
import { type EntryId, entriesSize, limitSize, MemoryStorage, RaftError } from "@quorate/raft";
import { LogBlocks } from "./log-blocks.ts";
import { LogReads } from "./log-reads.ts";

const BLOCK_BYTES = 64 * 1024;
/**
 * The limit of entries that are cached as objects. Above it the cache is dropped, and entries are decoded on demand.
 */
const MAX_CACHED_ENTRIES = 8_192;

export class PackedLog extends MemoryStorage {
  readonly reads: LogReads = new LogReads();
  readonly #blocks: LogBlocks;
  /** The index and term of the first entry of each term. Element 0 always exists, and is the last compacted entry. */
  #terms: EntryId[] = [{ index: 0, term: 0 }];
  #lastIndex = 0;
  #unloadedIndex = 0;
  /** The last entries of the log, as decoded objects. */
  #cached: Entry[] = [];

  constructor(blockBytes: number = BLOCK_BYTES) {
    super();
    this.#blocks = new LogBlocks(blockBytes);
  }

  /** Returns `log` if it is already a `PackedLog`. Otherwise copies it into a new `PackedLog`. */
  static from(log: MemoryStorage): PackedLog {
    if (log instanceof PackedLog) return log;
    const packed = new PackedLog();
    const [lo, hi] = [log.firstIndex(), log.lastIndex() + 1];
    const entries = lo < hi ? log.entries(lo, hi, Number.POSITIVE_INFINITY) : [];
    packed.save({ hardState: log.initialState().hardState, snapshot: log.snapshot(), entries });
    return packed;
  }

  override firstIndex(): number {
    return this.#terms[0]!.index + 1;
  }

  get firstResidentIndex(): number {
    return Math.max(this.firstIndex(), this.#unloadedIndex + 1);
  }

  override lastIndex(): number {
    return this.#lastIndex;
  }

  override term(index: number): number {
    this.#checkRange(index + 1, index);
    let at = this.#terms.length - 1;
    while (this.#terms[at]!.index > index) at--;
    return this.#terms[at]!.term;
  }

  override entries(lo: number, hi: number, maxSize: number): Entry[] {
    this.#checkRange(lo, hi - 1);
    if (lo <= this.#unloadedIndex) return limitSize(this.reads.get(lo, Math.min(hi, this.#unloadedIndex + 1)), maxSize);
    const firstCached = this.#lastIndex + 1 - this.#cached.length;
    if (lo >= firstCached) return limitSize(this.#cached.slice(lo - firstCached, hi - firstCached), maxSize);
    const entries: Entry[] = [];
    for (let size = 0; lo + entries.length < hi && size <= maxSize;) {
      const decoded = this.#blocks.read(lo + entries.length, hi);
      size += entriesSize(decoded);
      for (const entry of decoded) entries.push(entry);
    }
    return limitSize(entries, maxSize);
  }

  override append(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const { index } = entries[0]!;
    if (index < this.firstIndex()) return this.append(entries.slice(this.firstIndex() - index));
    assert(index <= this.#lastIndex + 1, "the log has no gaps");
    if (index <= this.#lastIndex) this.#truncate(index);
    this.#blocks.append(entries);
    this.#lastIndex = index + entries.length - 1;
    const terms = this.#terms;
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (entry.term !== terms[terms.length - 1]!.term) terms.push({ index: entry.index, term: entry.term });
      this.#cached.push(entry);
    }
    if (this.#cached.length > MAX_CACHED_ENTRIES) this.#cached = [];
  }

  override applySnapshot(snapshot: Snapshot): void {
    super.applySnapshot(snapshot);
    const { index, term } = snapshot.metadata;
    this.#blocks.compact(this.#lastIndex);
    this.#terms = [{ index, term }];
    this.#lastIndex = index;
    this.#cached = [];
    this.reads.compacted(index);
  }

  override compact(index: number): void {
    this.#checkRange(index, index);
    this.#terms = [{ index, term: this.term(index) }, ...this.#terms.filter((first) => first.index > index)];
    this.#blocks.compact(index);
    this.evict(index);
    this.reads.compacted(index);
  }

  /**
   * Drops the entries up to `index` from memory. The entries must already be applied, which guarantees that no later
   * append overwrites them.
   */
  unload(index: number): void {
    if (index < this.firstResidentIndex) return;
    this.#unloadedIndex = index;
    this.#blocks.unload(index);
    this.evict(index);
  }

  /** Drops the decoded objects of the entries up to `index`. Their encoded bytes stay in memory. */
  evict(index: number): void {
    const count = this.#cached.length - (this.#lastIndex - index);
    if (count > 0) this.#cached = this.#cached.slice(count);
  }

  /** The size of the log after `index`, accurate to one block. */
  bytesAfter(index: number): number {
    return this.#blocks.bytesAfter(index);
  }

  /** The index to compact to so that at most `bytes` remain; 0 if the whole log fits. */
  indexWithin(bytes: number): number {
    return this.#blocks.indexWithin(bytes);
  }

  #truncate(index: number): void {
    this.#blocks.truncate(index);
    this.#terms = this.#terms.filter((first) => first.index < index);
    this.#cached = [];
  }

  #checkRange(first: number, last: number): void {
    if (first < this.firstIndex())
      throw new RaftError("Compacted", `entries before ${this.firstIndex()} are compacted`);
    if (last > this.#lastIndex) throw new RaftError("Unavailable", `the log ends at ${this.#lastIndex}`);
  }
}

/**
 * Reads entries from disk that a lagging follower needs and that are no longer in memory. One read runs at a time. Its
 * result is cached for a few ticks, because raft asks for the entries again after the read has finished.
 */
import { type Entry, type EntryBatch, readEntryBatch } from "@quorate/proto";
import { RaftError } from "@quorate/raft";

/** The log entries from index `lo` (inclusive) to `hi` (exclusive). */
export type LogRange = { readonly lo: number; readonly hi: number };

/** The number of cached reads. This many followers can catch up at once without evicting each other's entries. */
const MAX_RESULTS = 8;
const KEEP_TICKS = 10;

type Result = { readonly lo: number; readonly batch: EntryBatch; ticksLeft: number };

export class LogReads {
  /** The index of an entry that could not be read, or 0. No further read starts until that entry is compacted. */
  unreadableIndex = 0;
  #wanted: LogRange | undefined;
  #isReading = false;
  #compactedIndex = 0;
  #results: Result[] = [];

  /**
   * Returns a prefix of the entries in [lo, hi).
   * @throws RaftError `LogTemporarilyUnavailable` if they must first be read from disk.
   */
  get(lo: number, hi: number): Entry[] {
    const found = this.#results.find((result) => result.lo <= lo && lo < result.lo + result.batch.count);
    if (found === undefined) {
      this.#wanted = { lo, hi };
      throw new RaftError("LogTemporarilyUnavailable", `entry ${lo} is being read from disk`);
    }
    return readEntryBatch(found.batch, lo - found.lo, Math.min(found.batch.count, hi - found.lo));
  }

  /** Returns the read to start now, if any. */
  start(): LogRange | undefined {
    const wanted = this.#wanted;
    this.#wanted = undefined;
    if (wanted === undefined || this.#isReading || this.unreadableIndex > 0) return undefined;
    this.#isReading = true;
    return wanted;
  }

  finish(lo: number, batch: EntryBatch | undefined): void {
    this.#isReading = false;
    if (batch !== undefined)
      this.#results = [{ lo, batch, ticksLeft: KEEP_TICKS }, ...this.#results].slice(0, MAX_RESULTS);
    else if (lo > this.#compactedIndex) this.unreadableIndex = lo;
  }

  compacted(index: number): void {
    this.#compactedIndex = index;
    if (this.unreadableIndex <= index) this.unreadableIndex = 0;
  }

  tick(): void {
    if (this.#results.length > 0) this.#results = this.#results.filter((result) => --result.ticksLeft > 0);
  }
}

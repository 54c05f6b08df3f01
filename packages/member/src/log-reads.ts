/**
 * Entries that have left memory, and that a lagging follower needs. One read from disk runs at a time, and its result
 * is kept for a moment: raft asks for the entries again once they are there.
 */
import { type Entry, type EntryBatch, readEntryBatch } from "@quorate/proto";
import { RaftError } from "@quorate/raft";
import type { LogRange } from "./events.ts";

/** Followers that can catch up at once without displacing each other's entries. */
const MAX_RESULTS = 8;
const KEEP_TICKS = 10;

type Result = { readonly lo: number; readonly batch: EntryBatch; ticksLeft: number };

export class LogReads {
  /** An entry that could not be read, or 0. Nothing more is read until it is compacted. */
  unreadableIndex = 0;
  #wanted: LogRange | undefined;
  #isReading = false;
  #compactedIndex = 0;
  #results: Result[] = [];

  /** Some entries of [lo, hi), from `lo` on. @throws RaftError `LogTemporarilyUnavailable` if they must be read. */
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

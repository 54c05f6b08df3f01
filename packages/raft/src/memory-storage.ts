/**
 * An in-memory `Storage`. Tests need no other storage. A real application writes to both a WAL and a MemoryStorage, so
 * that raft can read from memory. `Ready` describes the order of the writes.
 */
import { assert } from "@quorate/base";
import {
  type ConfState,
  type Entry,
  type HardState,
  newEntry,
  newHardState,
  newSnapshot,
  type Snapshot,
} from "@quorate/proto";
import { sliceLimited } from "./entries.ts";
import { compacted, RaftError, unavailable } from "./errors.ts";
import type { Ready } from "./ready.ts";
import type { Storage } from "./storage.ts";
import type { Index, Term } from "./types.ts";

export class MemoryStorage implements Storage {
  #hardState: HardState = newHardState();
  #snapshot: Snapshot = newSnapshot();
  /** Invariant: never empty. [0] is a dummy entry with the index and term of the last compacted entry. */
  #entries: Entry[] = [newEntry()];

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.metadata.confState };
  }

  setHardState(hardState: HardState): void {
    this.#hardState = hardState;
  }

  /**
   * Stores the HardState, snapshot and entries of a Ready or an append. Call this once they are durable.
   * @throws RaftError `SnapOutOfDate`, as `applySnapshot` does.
   */
  save({ hardState, snapshot, entries }: Pick<Ready, "hardState" | "snapshot" | "entries">): void {
    if (hardState !== undefined) this.setHardState(hardState);
    if (snapshot !== undefined) this.applySnapshot(snapshot);
    this.append(entries);
  }

  entries(lo: Index, hi: Index, maxSize: number): Entry[] {
    const offset = this.#offset();
    if (lo <= offset) throw compacted();
    if (hi > this.lastIndex() + 1) throw unavailable();
    // `#entries[0]` is only a placeholder for the last compacted entry, so a length of 1 means that the log is empty.
    if (this.#entries.length === 1) throw unavailable();
    return sliceLimited(this.#entries, lo - offset, hi - offset, maxSize);
  }

  term(index: Index): Term {
    const offset = this.#offset();
    if (index < offset) throw compacted();
    const entry = this.#entries[index - offset];
    if (entry === undefined) throw unavailable();
    return entry.term;
  }

  lastIndex(): Index {
    return this.#offset() + this.#entries.length - 1;
  }

  firstIndex(): Index {
    return this.#offset() + 1;
  }

  snapshot(): Snapshot {
    return this.#snapshot;
  }

  /**
   * Replaces the log with `snapshot`. To set up a cluster without bootstrap entries, pass an empty storage a snapshot
   * that has only a ConfState.
   * @throws RaftError `SnapOutOfDate` if the current snapshot is at least as new.
   */
  applySnapshot(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    const held = this.#snapshot.metadata.index;
    if (held > 0 && held >= index) throw snapOutOfDate();
    this.#snapshot = snapshot;
    this.#entries = [newEntry({ term, index })];
  }

  /**
   * Creates the snapshot that `snapshot()` returns from now on. The entries stay until `compact` is called.
   * @param confState The configuration at `index`. Pass undefined to keep the previous snapshot's configuration.
   */
  createSnapshot(index: Index, confState: ConfState | undefined, data: Uint8Array): Snapshot {
    if (index <= this.#snapshot.metadata.index) throw snapOutOfDate();
    assert(index <= this.lastIndex(), `snapshot ${index} is out of bound lastindex(${this.lastIndex()})`);
    const term = this.term(index);
    const before = this.#snapshot.metadata;
    const metadata = { ...before, confState: confState ?? before.confState, index, term };
    this.#snapshot = { ...newSnapshot(), data, metadata };
    return this.#snapshot;
  }

  /**
   * Discards the entries up to and including `index`; only the term of `index` is kept.
   * @throws RaftError `Compacted` if they are already discarded.
   */
  compact(index: Index): void {
    const offset = this.#offset();
    if (index <= offset) throw compacted();
    assert(index <= this.lastIndex(), `compact ${index} is out of bound lastindex(${this.lastIndex()})`);
    const kept = this.#entries.slice(index - offset);
    const { term } = kept[0]!;
    kept[0] = newEntry({ term, index });
    this.#entries = kept;
  }

  /**
   * Appends entries, and discards existing entries at or after the first new index. New entries whose indexes are
   * already compacted are skipped.
   */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const skip = Math.max(0, this.firstIndex() - first.index);
    if (skip >= entries.length) return;
    const at = first.index + skip - this.#offset();
    assert(at <= this.#entries.length, `missing log entry [last: ${this.lastIndex()}, append at: ${first.index}]`);
    if (at < this.#entries.length) this.#entries.length = at;
    for (let i = skip; i < entries.length; i++) this.#entries.push(entries[i]!);
  }

  #offset(): Index {
    return this.#entries[0]!.index;
  }
}

function snapOutOfDate(): RaftError {
  return new RaftError("SnapOutOfDate", "requested index is older than the existing snapshot");
}

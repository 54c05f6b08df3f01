/** The log in memory, which also knows how many bytes of payload each range of entries has. */
import { type Entry, newEntry, type Snapshot } from "@quorate/proto";
import { MemoryStorage } from "@quorate/raft";

/**
 * A payload above this size is copied into its own buffer. A received payload is a view of the buffer of a socket read,
 * and would keep that whole buffer in memory even when no other entry uses it.
 */
const MAX_SHARED_BYTES = 16 * 1024;

export class SizedLog extends MemoryStorage {
  /** The cumulative payload size in bytes at each log index. Element 0 belongs to the last compacted entry. */
  #totals = [0];

  get bytes(): number {
    return this.bytesBetween(0, this.lastIndex());
  }

  /** Returns the payload bytes of the entries in (after, upTo] that are not compacted. */
  bytesBetween(after: number, upTo: number): number {
    return this.#totalAt(upTo) - this.#totalAt(after);
  }

  override append(entries: readonly Entry[]): void {
    super.append(entries.map(detached));
    const offset = this.firstIndex() - 1;
    const totals = this.#totals;
    for (const { index, data } of entries)
      if (index > offset) totals[index - offset] = totals[index - offset - 1]! + (data?.length ?? 0);
    totals.length = this.lastIndex() - offset + 1;
  }

  override compact(index: number): void {
    const count = index - this.firstIndex() + 1;
    super.compact(index);
    this.#totals = this.#totals.slice(count);
  }

  override applySnapshot(snapshot: Snapshot): void {
    super.applySnapshot(snapshot);
    this.#totals = [0];
  }

  #totalAt(index: number): number {
    return this.#totals[Math.max(0, Math.min(index, this.lastIndex()) - this.firstIndex() + 1)]!;
  }
}

/**
 * Copies an entry for the log. The original refers to the encoded message in which it was sent or received, so keeping
 * it would double the entry's memory use.
 */
function detached(entry: Entry): Entry {
  const copy = newEntry(entry);
  const { data } = entry;
  if (data !== undefined && data.length > MAX_SHARED_BYTES && data.length < data.buffer.byteLength)
    copy.data = new Uint8Array(data);
  return copy;
}

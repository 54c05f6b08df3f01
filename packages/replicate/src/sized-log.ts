/** The log in memory, which also knows how many bytes of payload each range of entries has. */
import { PackedLog } from "@quorate/member";
import type { Entry, Snapshot } from "@quorate/proto";

export class SizedLog extends PackedLog {
  /** The cumulative payload size in bytes at each log index. Element 0 belongs to the last compacted entry. */
  #totals = [0];

  get bytes(): number {
    return this.bytesBetween(0, this.lastIndex());
  }

  /** Returns the payload bytes of the entries in (after, upTo] that are not compacted. */
  bytesBetween(after: number, upTo: number): number {
    return this.#totalAt(upTo) - this.#totalAt(after);
  }

  /** Returns the lowest index after which the log has at most these entries and bytes up to `upTo`. */
  startWithin(upTo: number, entries: number, bytes: number): number {
    let low = Math.max(upTo - entries, this.firstIndex() - 1);
    for (let high = upTo; low < high; ) {
      const middle = Math.floor((low + high) / 2);
      if (this.bytesBetween(middle, upTo) > bytes) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  override append(entries: readonly Entry[]): void {
    super.append(entries);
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

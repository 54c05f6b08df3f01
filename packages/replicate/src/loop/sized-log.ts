/** The log in memory. It also knows the size of each range of entries, and where the members change. */

import { type ConfState, type Entry, EntryType, type HardState, type Snapshot } from "@quorate/proto";
import { PackedLog } from "@quorate/raftkit";

export class SizedLog extends PackedLog {
  /** The cumulative payload size in bytes at each log index. Element 0 belongs to the last compacted entry. */
  #totals = [0];
  /** The indexes of the membership changes, in order. */
  #changes: number[] = [];

  /** Set this before raft starts if entries after the snapshot are already applied. It is the configuration then. */
  appliedConfState: ConfState | undefined;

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
    for (let high = upTo; low < high;) {
      const middle = Math.floor((low + high) / 2);
      if (this.bytesBetween(middle, upTo) > bytes) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  hasChangeAfter(index: number): boolean {
    return (this.#changes.at(-1) ?? 0) > index;
  }

  /** Returns the first index that has this term or a later one. That may be the index after the last. */
  firstIndexOfTerm(term: number): number {
    let low = this.firstIndex();
    for (let high = this.lastIndex() + 1; low < high;) {
      const middle = Math.floor((low + high) / 2);
      if (this.term(middle) < term) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  override initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    const { hardState, confState } = super.initialState();
    return { hardState, confState: this.appliedConfState ?? confState };
  }

  override append(entries: readonly Entry[]): void {
    super.append(entries);
    const offset = this.firstIndex() - 1;
    const totals = this.#totals;
    while (entries.length > 0 && this.hasChangeAfter(entries[0]!.index - 1)) this.#changes.pop();
    for (const { index, type, data } of entries) {
      if (index > offset) totals[index - offset] = totals[index - offset - 1]! + (data?.length ?? 0);
      if (type !== EntryType.EntryNormal) this.#changes.push(index);
    }
    totals.length = this.lastIndex() - offset + 1;
  }

  override compact(index: number): void {
    const count = index - this.firstIndex() + 1;
    super.compact(index);
    this.#totals = this.#totals.slice(count);
    this.#changes = this.#changes.filter((change) => change > index);
  }

  override applySnapshot(snapshot: Snapshot): void {
    super.applySnapshot(snapshot);
    this.#totals = [0];
    this.#changes = [];
  }

  #totalAt(index: number): number {
    return this.#totals[Math.max(0, Math.min(index, this.lastIndex()) - this.firstIndex() + 1)]!;
  }
}

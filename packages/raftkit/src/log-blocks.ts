/**
 * Stores the encoded entries of the in-memory raft log in blocks. A large batch of entries becomes a block of its own,
 * without being copied. Small batches are copied into a shared block. Decoded entries point into the blocks. They stay
 * valid after a truncation or a compaction, because no byte is ever overwritten.
 */
import { copyEntryBatch, type Entry, type EntryBatch, entryBatches, readEntryBatch } from "@quorate/proto";

type Block = {
  readonly firstIndex: number;
  /** Bytes of all earlier blocks, including those that were dropped. */
  readonly position: number;
  /** The encoded entries. Empty once `unload` has freed them. */
  pieces: readonly Uint8Array[];
  readonly capacity: number;
  byteLength: number;
  count: number;
};

export class LogBlocks {
  readonly #blockBytes: number;
  readonly #blocks: Block[] = [];
  /** The buffer for small batches, and how much of it is used. */
  #buffer = new Uint8Array(0);
  #used = 0;
  #end = 0;

  /** @param blockBytes size of a block of small batches. */
  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes;
  }

  /** Appends entries, which must directly follow the last stored entry. */
  append(entries: readonly Entry[]): void {
    const batches = entryBatches(entries);
    for (let i = 0, from = 0; i < batches.length; from += batches[i++]!.count) {
      this.#add(batches[i]!, entries[from]!.index);
    }
  }

  /** Decodes the entries from `lo` to the end of their block, or to `hi` (exclusive) if that comes first. */
  read(lo: number, hi: number): Entry[] {
    const block = this.#blocks[this.#search(lo)]!;
    return readEntryBatch(block, lo - block.firstIndex, Math.min(block.count, hi - block.firstIndex));
  }

  /** Removes the entry at `index`, which must exist, and all after it. */
  truncate(index: number): void {
    const block = this.#blocks.splice(this.#search(index))[0]!;
    this.#end = block.position;
    this.#used = this.#buffer.length;
    this.append(readEntryBatch(block, 0, index - block.firstIndex));
  }

  /** Drops the blocks that have no entry after `index`. */
  compact(index: number): void {
    this.#blocks.splice(0, this.#search(index + 1));
  }

  /** Frees the bytes of the blocks that have no entry after `index`, and keeps their sizes. */
  unload(index: number): void {
    const blocks = this.#blocks;
    for (let at = this.#search(index + 1) - 1; at >= 0 && blocks[at]!.pieces.length > 0; at--) blocks[at]!.pieces = [];
  }

  /** Estimates the size of the entries after `index`, by assuming that the entries of a block are equally large. */
  bytesAfter(index: number): number {
    const at = this.#search(index + 1);
    if (at === this.#blocks.length) return 0;
    const { firstIndex, position, byteLength, count } = this.#blocks[at]!;
    return this.#end - position - Math.floor((Math.max(0, index + 1 - firstIndex) * byteLength) / count);
  }

  /** Returns the lowest index for which `bytesAfter` is at most `bytes`, or 0 if the whole log fits in `bytes`. */
  indexWithin(bytes: number): number {
    const cut = this.#end - bytes;
    const block = this.#blocks[this.#partition(({ position }) => position < cut) - 1];
    if (block === undefined) return 0;
    return block.firstIndex - 1 + Math.ceil(((cut - block.position) * block.count) / block.byteLength);
  }

  #add(batch: EntryBatch, firstIndex: number): void {
    const { pieces, byteLength, count } = batch;
    if (byteLength > this.#blockBytes / 4) {
      this.#blocks.push({ firstIndex, position: this.#end, pieces, capacity: byteLength, byteLength, count });
    } else {
      const block = this.#blockWithSpace(byteLength, firstIndex);
      this.#used = copyEntryBatch(batch, this.#buffer, this.#used);
      block.byteLength += byteLength;
      block.count += count;
    }
    this.#end += byteLength;
  }

  /** The last block if it can grow by `bytes` in the buffer, otherwise a new one. */
  #blockWithSpace(bytes: number, firstIndex: number): Block {
    const last = this.#blocks.at(-1);
    if (this.#used + bytes > this.#buffer.length) {
      this.#buffer = new Uint8Array(this.#blockBytes);
      this.#used = 0;
    } else if (last !== undefined && last.byteLength < last.capacity) return last;
    const free = this.#buffer.subarray(this.#used);
    const block = { firstIndex, position: this.#end, pieces: [free], capacity: free.length, byteLength: 0, count: 0 };
    this.#blocks.push(block);
    return block;
  }

  /** The position in the list of the first block that has an entry at or after `index`. */
  #search(index: number): number {
    return this.#partition(({ firstIndex, count }) => firstIndex + count <= index);
  }

  /** The number of blocks at the start of the list for which `isBefore` holds. */
  #partition(isBefore: (block: Block) => boolean): number {
    let low = 0;
    for (let high = this.#blocks.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#blocks[middle]!)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

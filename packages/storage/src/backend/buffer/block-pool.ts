/**
 * A pool of memory blocks for buffered changes. Blocks are reused because the zeroing and the page faults of a new
 * block cost more than filling the block with data.
 */
import { freeBytes } from "@quorate/base";

const BLOCK_BYTES = 256 * 1024;
/** Up to 32 MiB of unused blocks are kept, which is enough to buffer the changes of a large commit. */
const MAX_SPARE_BLOCKS = 128;

type Block = Uint8Array<ArrayBuffer>;

export class BlockPool {
  readonly #spare: Block[] = [];
  /** The lowest number of spare blocks since the last `trim`. That many blocks were never needed. */
  #unneeded = 0;

  get hasSpare(): boolean {
    return this.#spare.length > 0;
  }

  /** Returns a block that is at least `bytes` long. It may still hold old data. */
  take(bytes: number): Block {
    if (bytes > BLOCK_BYTES) return new Uint8Array(bytes);
    const block = this.#spare.pop() ?? new Uint8Array(BLOCK_BYTES);
    this.#unneeded = Math.min(this.#unneeded, this.#spare.length);
    return block;
  }

  /** Returns a block to the pool. The caller must not keep a view of it. */
  give(block: Block): void {
    if (block.length === BLOCK_BYTES && this.#spare.length < MAX_SPARE_BLOCKS) this.#spare.push(block);
    else freeBytes(block);
  }

  /** Frees the blocks that were not needed since the last call. */
  trim(): void {
    for (const block of this.#spare.splice(0, this.#unneeded)) freeBytes(block);
    this.#unneeded = this.#spare.length;
  }
}

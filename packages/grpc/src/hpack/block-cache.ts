/**
 * Caches decoded header blocks by their bytes. A client repeats the same few bytes for every call of a method, and a
 * hit costs a comparison instead of decoding. An entry is valid only while the dynamic table is unchanged. A block is
 * cached from its second occurrence, so that unique blocks cost a hash and no copy.
 */

/** The number of cached blocks, a power of two. A few suffice, because a connection uses few distinct header lists. */
const SLOTS = 16;
/** Longer blocks are not cached: they seldom repeat, and would use memory on every connection. */
const MAX_BLOCK_BYTES = 1024;

/**
 * An entry of the cache. `seen` is the hash of the last header block that was offered to this entry. A block is cached
 * only if its hash matches `seen`, which means that the block has occurred before.
 */
type Slot<V> = { bytes: Uint8Array; epoch: number; value: V | undefined; seen: number };

export class BlockCache<V> {
  readonly #slots: Slot<V>[] = [];
  #hash = 0;
  /**
   * The entry that the previous lookup found. Most blocks repeat the previous block, so trying it first saves hashing.
   */
  #last: Slot<V> | undefined = undefined;

  /**
   * Returns the value that is cached for the header block in [start, end) of `bytes`, if any. `epoch` counts the
   * changes of the HPACK dynamic table, and a value from an earlier epoch is ignored.
   */
  find(bytes: Uint8Array, start: number, end: number, epoch: number): V | undefined {
    const last = this.#last;
    if (last?.epoch === epoch && isSame(last.bytes, bytes, start, end)) return last.value;
    const hash = hashOf(bytes, start, end);
    this.#hash = hash;
    const slot = this.#slots[hash & (SLOTS - 1)];
    if (slot === undefined || slot.value === undefined || slot.epoch !== epoch) return undefined;
    this.#last = slot;
    return isSame(slot.bytes, bytes, start, end) ? slot.value : undefined;
  }

  /** Adds a block after a miss. Call it right after `find`, with the same block. */
  add(bytes: Uint8Array, start: number, end: number, epoch: number, value: V): void {
    if (end - start > MAX_BLOCK_BYTES) return;
    if (this.#slots.length === 0) {
      for (let i = 0; i < SLOTS; i++) this.#slots.push({ bytes, epoch: -1, value: undefined, seen: 0 });
    }
    const slot = this.#slots[this.#hash & (SLOTS - 1)]!;
    if (slot.seen !== this.#hash) {
      slot.seen = this.#hash;
      return;
    }
    slot.bytes = bytes.slice(start, end);
    slot.epoch = epoch;
    slot.value = value;
  }
}

/** FNV-1a over the block. */
function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ bytes[i]!, 0x01000193);
  return hash;
}

function isSame(kept: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  if (kept.length !== end - start) return false;
  for (let i = 0; i < kept.length; i++) if (kept[i] !== bytes[start + i]) return false;
  return true;
}

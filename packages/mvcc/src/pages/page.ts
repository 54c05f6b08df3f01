/**
 * One node of a `PageTree`. It stores sorted records in a slotted page: a table at the start has one slot per record,
 * and each slot points to its record. The prefix that all keys share is stored only once.
 *
 *     | slots, in key order -> |   free   | <- records, in any order | prefix |
 *
 *     slot    u32, from the highest bit: first bits of the key (19 in 4 KiB) | record offset | weight (0 or 1)
 *     record  length | key without the prefix | length | value
 *     length  one byte, or 0xff and a u32
 *
 * Because a slot holds the first bits of its key, most steps of a binary search need not read the record, which avoids
 * cache misses. Removing a record leaves a hole until the page is repacked. Checkpoints store this layout, so if you
 * change it, increment `VERSION` in checkpoint.ts.
 */
import { copySpan, type KeyBuffer, matchLength } from "./key-buffer.ts";
import { type Chunk, PAGE_BYTES, type PagePool } from "./page-pool.ts";

const SLOT_BYTES = 4;
const LONG_LENGTH = 0xff;
const LONG_LENGTH_BYTES = 5;
/** A serialized page starts with five u32: size, record count, lowest record offset, prefix length and used bytes. */
const HEADER_BYTES = 20;

export class Page {
  view: DataView;
  count = 0;
  /** The bytes in use in this page. The gaps that removed records have left are not counted. */
  usedBytes = 0;
  size: number;
  /**
   * The number of records of weight 1 (undeleted keys, in the key index) in this page's subtree. PageTree maintains
   * `weight`, `children`, `previous` and `next`.
   */
  weight = 0;
  /** In a branch: `count + 1` subtrees, separated by the keys. */
  children: Page[] | undefined = undefined;
  /** In a leaf: its neighbours. */
  previous: Page | undefined = undefined;
  next: Page | undefined = undefined;
  /**
   * A flag that the tree's user sets and clears on leaves. Compaction uses it to skip leaves without old revisions. If
   * a split or a merge moves records out of a marked leaf, the leaf that receives them is marked too.
   */
  isMarked = true;
  #chunk: Chunk;
  #base: number;
  /** The offset at which the records begin. They fill the page from its end, so each new record lowers this offset. */
  #top: number;
  #prefixLength = 0;

  constructor(pool: PagePool, size: number = PAGE_BYTES) {
    const { chunk, base } = pool.allocate(size);
    this.view = chunk.view;
    this.size = size;
    this.#chunk = chunk;
    this.#base = base;
    this.#top = size;
  }

  release(pool: PagePool): void {
    pool.release(this.#chunk, this.#base, this.size);
  }

  /** Takes over the memory and records of `other`, which must not be used again. */
  replaceWith(pool: PagePool, other: Page): void {
    this.release(pool);
    this.view = other.view;
    this.count = other.count;
    this.usedBytes = other.usedBytes;
    this.size = other.size;
    this.#chunk = other.#chunk;
    this.#base = other.#base;
    this.#top = other.#top;
    this.#prefixLength = other.#prefixLength;
  }

  /**
   * Returns the position of `key` among the sorted records. If the key is missing, returns the complement (`~`) of the
   * position at which it would be inserted.
   */
  search(key: KeyBuffer): number {
    const { view } = this;
    const skip = this.#prefixLength;
    const matched = this.#matchPrefix(key);
    if (matched < skip) {
      const isBelow = matched === key.length || key.bytes[matched]! < view.getUint8(this.#prefixAt + matched);
      return isBelow ? ~0 : ~this.count;
    }
    const rest = key.length - skip;
    const headMask = ~this.#offsetMask;
    const head = headOf(key.view, skip, rest) & headMask;
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const other = view.getInt32(this.#slotAt(middle), true) & headMask;
      const order = other === head ? this.#compare(middle, key) : (other >>> 2) - (head >>> 2);
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  readKey(slot: number, into: KeyBuffer): KeyBuffer {
    into.resize(this.keyLength(slot));
    this.copyKey(slot, into.view, 0);
    return into;
  }

  copyKey(slot: number, target: DataView, at: number): void {
    const { view } = this;
    const record = this.#recordAt(slot);
    copySpan(view, this.#prefixAt, target, at, this.#prefixLength);
    copySpan(view, skipLength(view, record), target, at + this.#prefixLength, readLength(view, record));
  }

  keyLength(slot: number): number {
    return this.#prefixLength + readLength(this.view, this.#recordAt(slot));
  }

  /** Returns the offset in `view` of the value of record number `slot`. */
  valueAt(slot: number): number {
    return skipLength(this.view, this.#afterKey(slot));
  }

  valueLength(slot: number): number {
    return readLength(this.view, this.#afterKey(slot));
  }

  weightAt(slot: number): number {
    return this.view.getUint8(this.#slotAt(slot)) & 1;
  }

  setWeightAt(slot: number, weight: number): void {
    const at = this.#slotAt(slot);
    this.view.setUint8(at, (this.view.getUint8(at) & ~1) | weight);
  }

  /** Counts the records of weight 1 among a leaf's first `end` records, or in a branch's first `end` subtrees. */
  weightBefore(end: number): number {
    const { children } = this;
    let sum = 0;
    for (let i = 0; i < end; i++) sum += children === undefined ? this.weightAt(i) : children[i]!.weight;
    return sum;
  }

  /** Returns true if a record with this key and value length can be inserted without rewriting the page. */
  fits(key: KeyBuffer, valueLength: number): boolean {
    if (this.#matchPrefix(key) < this.#prefixLength) return false;
    return entryBytes(key.length - this.#prefixLength, valueLength) <= this.#freeBytes;
  }

  /** Inserts a record at position `slot`. The caller then writes its value, and sets its weight, which starts at 0. */
  insert(slot: number, key: KeyBuffer, valueLength: number): void {
    this.#chunk.bytes.copyWithin(this.#slotAt(slot + 1), this.#slotAt(slot), this.#slotAt(this.count++));
    const length = key.length - this.#prefixLength;
    const keyAt = this.#newRecord(length, valueLength);
    copySpan(key.view, this.#prefixLength, this.view, keyAt, length);
    this.#writeSlot(slot, headOf(this.view, keyAt, length), 0);
  }

  /**
   * Lengthens a value in place, by shifting its record and all records at lower offsets into the page's free space.
   * Returns false if there is too little space, or if the value's length field would change in size.
   */
  growValue(slot: number, valueLength: number): boolean {
    const { view } = this;
    const lengthAt = this.#afterKey(slot);
    const valueAt = skipLength(view, lengthAt);
    const gain = valueLength - readLength(view, lengthAt);
    if (gain > this.#freeBytes || lengthBytes(valueLength) !== valueAt - lengthAt) return false;
    writeLength(view, lengthAt, valueLength);
    const top = this.#base + this.#top;
    this.#chunk.bytes.copyWithin(top - gain, top, valueAt + valueLength - gain);
    const mask = this.#offsetMask;
    const limit = (lengthAt - this.#base) << 1;
    for (let at = this.#base, end = this.#slotAt(this.count); at < end; at += SLOT_BYTES) {
      const word = view.getInt32(at, true);
      // Subtract `gain` from the offset of each record that moved. A bit mask replaces an `if`, which the CPU would
      // mispredict half of the time.
      view.setInt32(at, word - ((gain << 1) & (((word & mask) - limit) >> 31)), true);
    }
    this.#top -= gain;
    this.usedBytes += gain;
    return true;
  }

  shrinkValue(slot: number, valueLength: number): void {
    const at = this.#afterKey(slot);
    this.usedBytes -= readLength(this.view, at) - valueLength;
    if (this.view.getUint8(at) === LONG_LENGTH) this.view.setInt32(at + 1, valueLength, true);
    else this.view.setUint8(at, valueLength);
  }

  remove(slot: number): void {
    this.usedBytes -= this.bytesAt(slot);
    this.#chunk.bytes.copyWithin(this.#slotAt(slot), this.#slotAt(slot + 1), this.#slotAt(this.count--));
  }

  /** Returns the size of a record, including its entry in the page's table of offsets (its slot). */
  bytesAt(slot: number): number {
    return SLOT_BYTES + this.valueAt(slot) + this.valueLength(slot) - this.#recordAt(slot);
  }

  /**
   * Returns the bytes that the records in [from, to) would need in a page whose keys share a prefix of `prefixLength`
   * bytes.
   */
  packedBytes(from: number, to: number, prefixLength: number): number {
    const gain = this.#prefixLength - prefixLength;
    let sum = 0;
    for (let slot = from; slot < to; slot++)
      sum += entryBytes(readLength(this.view, this.#recordAt(slot)) + gain, this.valueLength(slot));
    return sum;
  }

  /** Stores the prefix that all keys of this new page share, which is the first `length` bytes of `key`. */
  setPrefix(key: KeyBuffer, length: number): void {
    this.#prefixLength = length;
    this.#top -= length;
    this.usedBytes = length;
    copySpan(key.view, 0, this.view, this.#prefixAt, length);
  }

  /**
   * Appends the records [from, to) of `source`. They must fit, and their keys must start with this page's shared
   * prefix.
   */
  appendFrom(source: Page, from: number, to: number): void {
    for (let slot = from; slot < to; slot++) this.#appendRecord(source, slot);
  }

  /** Upper bound of what `serialize` writes. */
  get serializedBytes(): number {
    return HEADER_BYTES + this.count * SLOT_BYTES + this.size - this.#top;
  }

  /** Writes the page to `target`, starting at record number `from`. Returns the offset after the last byte written. */
  serialize(from: number, target: DataView, at: number): number {
    let { usedBytes } = this;
    for (let slot = 0; slot < from; slot++) usedBytes -= this.bytesAt(slot);
    const header = [this.size, this.count - from, this.#top, this.#prefixLength, usedBytes];
    for (const [i, field] of header.entries()) target.setInt32(at + 4 * i, field, true);
    const slotBytes = (this.count - from) * SLOT_BYTES;
    copySpan(this.view, this.#slotAt(from), target, at + HEADER_BYTES, slotBytes);
    copySpan(this.view, this.#base + this.#top, target, at + HEADER_BYTES + slotBytes, this.size - this.#top);
    return at + HEADER_BYTES + slotBytes + this.size - this.#top;
  }

  /** Reads a leaf that `serialize` wrote. The caller has verified a checksum. */
  static deserialize(pool: PagePool, source: DataView, at: number): Page {
    const field = (i: number): number => source.getInt32(at + 4 * i, true);
    const page = new Page(pool, field(0));
    page.count = field(1);
    page.#top = field(2);
    page.#prefixLength = field(3);
    page.usedBytes = field(4);
    const slotBytes = page.count * SLOT_BYTES;
    copySpan(source, at + HEADER_BYTES, page.view, page.#base, slotBytes);
    copySpan(source, at + HEADER_BYTES + slotBytes, page.view, page.#base + page.#top, page.size - page.#top);
    page.weight = page.weightBefore(page.count);
    return page;
  }

  get #prefixAt(): number {
    return this.#base + this.size - this.#prefixLength;
  }

  get #freeBytes(): number {
    return this.#top - this.count * SLOT_BYTES;
  }

  /**
   * The mask for the low bits of a slot, which hold the record's offset and weight. The remaining bits hold the start
   * of the key.
   */
  get #offsetMask(): number {
    return ~(-2 << (32 - Math.clz32(this.size - 1)));
  }

  /**
   * Compares the key of record number `slot` with `key`, which must start with the prefix that the page's keys share.
   * The result is negative if `key` is greater.
   */
  #compare(slot: number, key: KeyBuffer): number {
    const { view } = this;
    const skip = this.#prefixLength;
    const record = this.#recordAt(slot);
    const length = readLength(view, record);
    const suffix = skipLength(view, record);
    const limit = Math.min(length, key.length - skip);
    const same = matchLength(view, suffix, key.view, skip, limit);
    return same === limit ? skip + length - key.length : view.getUint8(suffix + same) - key.bytes[skip + same]!;
  }

  #matchPrefix(key: KeyBuffer): number {
    return matchLength(this.view, this.#prefixAt, key.view, 0, Math.min(this.#prefixLength, key.length));
  }

  #slotAt(slot: number): number {
    return this.#base + slot * SLOT_BYTES;
  }

  #recordAt(slot: number): number {
    return this.#base + ((this.view.getInt32(this.#slotAt(slot), true) & this.#offsetMask) >>> 1);
  }

  #afterKey(slot: number): number {
    const record = this.#recordAt(slot);
    return skipLength(this.view, record) + readLength(this.view, record);
  }

  /** Points the given slot at the most recently allocated record. */
  #writeSlot(slot: number, head: number, weight: number): void {
    this.view.setInt32(this.#slotAt(slot), (head & ~this.#offsetMask) | (this.#top << 1) | weight, true);
  }

  /** Allocates a record and writes its two lengths. Returns the offset of its key. */
  #newRecord(keyLength: number, valueLength: number): number {
    const bytes = entryBytes(keyLength, valueLength);
    this.usedBytes += bytes;
    this.#top -= bytes - SLOT_BYTES;
    const keyAt = writeLength(this.view, this.#base + this.#top, keyLength);
    writeLength(this.view, keyAt + keyLength, valueLength);
    return keyAt;
  }

  #appendRecord(source: Page, from: number): void {
    const { view } = source;
    const record = source.#recordAt(from);
    const suffixLength = readLength(view, record);
    const afterKey = skipLength(view, record) + suffixLength;
    const keyLength = source.#prefixLength + suffixLength - this.#prefixLength;
    const valueLength = readLength(view, afterKey);
    const keyAt = this.#newRecord(keyLength, valueLength);
    // A record omits the key prefix that its page shares. If this page's prefix is shorter than the source page's, the
    // remaining bytes of the source's prefix must be copied into the record.
    const moved = Math.max(0, keyLength - suffixLength);
    if (moved > 0) copySpan(view, source.#prefixAt + this.#prefixLength, this.view, keyAt, moved);
    copySpan(view, afterKey - keyLength + moved, this.view, keyAt + moved, keyLength - moved);
    const valueAt = skipLength(this.view, keyAt + keyLength);
    copySpan(view, skipLength(view, afterKey), this.view, valueAt, valueLength);
    this.#writeSlot(this.count++, headOf(this.view, keyAt, keyLength), source.weightAt(from));
  }
}

/** Returns the size of a record, including its entry in the page's table of offsets (its slot). */
export function entryBytes(keyLength: number, valueLength: number): number {
  return SLOT_BYTES + lengthBytes(keyLength) + keyLength + lengthBytes(valueLength) + valueLength;
}

/** The first four bytes of a key, padded with zeros. */
function headOf(view: DataView, at: number, length: number): number {
  if (length >= 4) return view.getInt32(at);
  let head = 0;
  for (let i = 0; i < length; i++) head |= view.getUint8(at + i) << (24 - 8 * i);
  return head;
}

function lengthBytes(length: number): number {
  return length < LONG_LENGTH ? 1 : LONG_LENGTH_BYTES;
}

function readLength(view: DataView, at: number): number {
  const first = view.getUint8(at);
  return first < LONG_LENGTH ? first : view.getInt32(at + 1, true);
}

function skipLength(view: DataView, at: number): number {
  return at + lengthBytes(view.getUint8(at));
}

function writeLength(view: DataView, at: number, length: number): number {
  view.setUint8(at, Math.min(length, LONG_LENGTH));
  if (length >= LONG_LENGTH) view.setInt32(at + 1, length, true);
  return at + lengthBytes(length);
}

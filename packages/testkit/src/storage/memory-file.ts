/**
 * A file of `MemoryDisk`: the page cache, the durable bytes, and the set of unsynced sectors. A sync copies those
 * sectors, so its cost does not depend on the file's size. A failed sync clears the set without copying, so later syncs
 * skip those sectors too.
 *
 * Invariant: both arrays are zero beyond their size, so a file that grows reads as zeros.
 */
import type { Random } from "@quorate/base";

/** The unit of atomic writes. */
export const SECTOR_BYTES = 512;

export type PowerLossOptions = {
  /**
   * An unsynced sector may end up partly written. Off by default: etcd's WAL and ours assume atomic sector writes, and
   * refuse a tail with a torn sector.
   */
  readonly tornSectors?: boolean;
};

type Extent = { bytes: Uint8Array; size: number };

export class MemoryFile {
  /** The current name. */
  path: string;
  readonly #cache: Extent;
  readonly #disk: Extent;
  /** Sectors of the cache that a sync would write, in the order in which they were first touched. */
  readonly #unsynced = new Set<number>();
  /** Bad sectors. */
  readonly #unreadable = new Set<number>();

  /** A file that holds a copy of `bytes`, all durable. */
  constructor(path: string, bytes: Uint8Array = new Uint8Array(0)) {
    this.path = path;
    this.#cache = { bytes: bytes.slice(), size: bytes.length };
    this.#disk = { bytes: bytes.slice(), size: bytes.length };
  }

  get size(): number {
    return this.#cache.size;
  }

  /** The bytes as reads see them; a copy. */
  contents(): Uint8Array {
    return this.#cache.bytes.slice(0, this.#cache.size);
  }

  /** Bytes read into `target`; undefined where a sector among them cannot be read. */
  read(target: Uint8Array, position: number): number | undefined {
    const end = Math.min(position + target.length, this.#cache.size);
    if (end <= position) return 0;
    if (this.#unreadable.size > 0 && this.#hasUnreadable(position, end)) return undefined;
    target.set(this.#cache.bytes.subarray(position, end));
    return end - position;
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    if (end > this.#cache.size) resize(this.#cache, end);
    this.#cache.bytes.set(bytes, position);
    this.#touch(position, end);
    if (this.#unreadable.size > 0) this.#heal(position, end);
  }

  /** Truncated sectors become unsynced. Added bytes are zeros both in the cache and on disk. */
  truncate(size: number): void {
    if (size < this.#cache.size) this.#touch(size, this.#cache.size);
    resize(this.#cache, size);
  }

  sync(): void {
    const { bytes, size } = this.#cache;
    resize(this.#disk, size);
    let start = 0;
    let end = 0;
    for (const sector of this.#unsynced) {
      const at = sector * SECTOR_BYTES;
      // Adjacent sectors are copied together.
      if (at !== end) {
        this.#disk.bytes.set(bytes.subarray(start, Math.min(end, size)), start);
        start = Math.min(at, size);
      }
      end = at + SECTOR_BYTES;
    }
    this.#disk.bytes.set(bytes.subarray(start, Math.min(end, size)), start);
    this.#unsynced.clear();
  }

  /** A failed sync: marks the cache clean without writing it. */
  forget(): void {
    this.#unsynced.clear();
  }

  /** Corrupts bytes, in the cache and on disk. */
  overwrite(bytes: Uint8Array, position: number): void {
    for (const extent of [this.#cache, this.#disk]) {
      if (position + bytes.length > extent.size) resize(extent, position + bytes.length);
      extent.bytes.set(bytes, position);
    }
  }

  /** Makes the sector around `position` unreadable until all of it is written again. */
  spoil(position: number): void {
    this.#unreadable.add(Math.floor(position / SECTOR_BYTES));
  }

  /** The file with everything in the cache durable. */
  settled(): MemoryFile {
    return this.#next(this.contents());
  }

  /** The file after a power loss: it has the old or the new size, and each unsynced sector is old or new. */
  survivor(random: Random, { tornSectors = false }: PowerLossOptions): MemoryFile {
    const isResized = this.#cache.size !== this.#disk.size && random.below(2) === 0;
    const bytes = new Uint8Array(isResized ? this.#cache.size : this.#disk.size);
    bytes.set(this.#disk.bytes.subarray(0, bytes.length));
    for (const sector of this.#unsynced) {
      const start = sector * SECTOR_BYTES;
      const length = survivingPart(random, tornSectors);
      const end = Math.min(start + length, bytes.length, this.#cache.bytes.length);
      if (start < end) bytes.set(this.#cache.bytes.subarray(start, end), start);
    }
    return this.#next(bytes);
  }

  #next(bytes: Uint8Array): MemoryFile {
    const next = new MemoryFile(this.path, bytes);
    for (const sector of this.#unreadable) next.#unreadable.add(sector);
    return next;
  }

  #touch(start: number, end: number): void {
    for (let sector = Math.floor(start / SECTOR_BYTES); sector * SECTOR_BYTES < end; sector++)
      this.#unsynced.add(sector);
  }

  #hasUnreadable(start: number, end: number): boolean {
    for (const sector of this.#unreadable)
      if (sector * SECTOR_BYTES < end && (sector + 1) * SECTOR_BYTES > start) return true;
    return false;
  }

  /** A disk remaps a bad sector when all of it is written. */
  #heal(start: number, end: number): void {
    for (const sector of this.#unreadable)
      if (sector * SECTOR_BYTES >= start && (sector + 1) * SECTOR_BYTES <= end) this.#unreadable.delete(sector);
  }
}

/** Bytes of an unsynced sector that reached the disk. */
function survivingPart(random: Random, isTorn: boolean): number {
  if (random.below(2) === 0) return SECTOR_BYTES;
  return isTorn && random.below(2) === 0 ? random.below(SECTOR_BYTES) : 0;
}

/** The capacity doubles, so that appending takes amortized linear time. */
function resize(extent: Extent, size: number): void {
  if (size < extent.size) extent.bytes.fill(0, size, extent.size);
  if (size > extent.bytes.length) {
    const grown = new Uint8Array(Math.max(size, extent.bytes.length * 2));
    grown.set(extent.bytes.subarray(0, extent.size));
    extent.bytes = grown;
  }
  extent.size = size;
}

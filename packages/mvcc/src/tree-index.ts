/**
 * All keys in byte order, each with its revisions. It knows no values: those are in the backend, under the revision.
 */
import { assert, flatLatin1, latin1FromBytes, OrderedMap } from "@quorate/base";
import { KeyIndex } from "./key-index.ts";
import type { KeyRange } from "./key-range.ts";

/** What a put did to its key. `previousMain` is 0 if the key did not exist. */
export type PutRecord = { created: number; version: number; previousMain: number; previousSub: number };

export class TreeIndex {
  /** Memory outside the heap, and the part of it that is free for reuse. */
  readonly allocatedBytes: number = 0;
  readonly freeBytes: number = 0;
  /** A living key weighs 1, a deleted one nothing. */
  readonly #keys: OrderedMap<KeyIndex> = new OrderedMap<KeyIndex>(lifeOf);
  /** The newest main revision of any key: a read at it or above finds the living keys, which need not be counted one by one. */
  #newestMain = 0;

  /** Keys that are there now. */
  get living(): number {
    return this.#keys.totalWeight;
  }

  /** Keys with any revision, deleted ones that are not compacted yet included. */
  get size(): number {
    return this.#keys.size;
  }

  get(key: string): KeyIndex | undefined {
    return this.#keys.get(key);
  }

  getBytes(bytes: Uint8Array, start: number, end: number): KeyIndex | undefined {
    return this.get(latin1FromBytes(bytes, start, end));
  }

  /** Records a put of the key `bytes[start, end)`. The result is valid until the next put. */
  putBytes(bytes: Uint8Array, start: number, end: number, main: number, sub: number): Readonly<PutRecord> {
    const key = this.put(latin1FromBytes(bytes, start, end), main, sub);
    const { created, version, length } = key;
    if (version === 1) return { created, version, previousMain: 0, previousSub: 0 };
    return { created, version, previousMain: key.mainAt(length - 2), previousSub: key.subAt(length - 2) };
  }

  /** Records a put and gives back the key's index. */
  put(key: string, main: number, sub: number): KeyIndex {
    this.#newestMain = Math.max(this.#newestMain, main);
    const known = this.#keys.get(key);
    if (known !== undefined) {
      const before = lifeOf(known);
      known.put(main, sub);
      if (before === 0) this.#keys.reweigh(key, 1);
      return known;
    }
    const index = new KeyIndex(main, sub, main, 1);
    this.#keys.set(flatLatin1(key), index);
    return index;
  }

  /** Records a row found in the backend. @param version 0 for a tombstone. */
  restore(key: string, main: number, sub: number, created: number, version: number): void {
    this.#newestMain = Math.max(this.#newestMain, main);
    const known = this.#keys.get(key);
    if (known === undefined) {
      this.#keys.set(flatLatin1(key), new KeyIndex(main, sub, created, version));
      return;
    }
    const before = lifeOf(known);
    known.restore(main, sub, created, version);
    const gain = lifeOf(known) - before;
    if (gain !== 0) this.#keys.reweigh(key, gain);
  }

  /** Records the deletion of a living key. */
  tombstone(key: string, main: number, sub: number): void {
    const known = this.#keys.get(key);
    assert(known !== undefined, "a living key is in the index");
    this.#newestMain = Math.max(this.#newestMain, main);
    known.tombstone(main, sub);
    this.#keys.reweigh(key, -1);
  }

  remove(key: string): void {
    this.#keys.delete(key);
  }

  /** Keys in an interval that are there at `rev`, where that is known without a look at each; undefined where it is not. */
  countNow(range: KeyRange, rev: number): number | undefined {
    if (range.single || rev < this.#newestMain) return undefined;
    return range.from >= range.to ? 0 : this.#keys.weight(range.from, range.to);
  }

  /** Visits keys with from <= key < to in order until `visit` returns false. No key may come or go meanwhile. @param to undefined for no upper end. */
  scan(from: string, to: string | undefined, visit: (key: string, index: KeyIndex) => boolean): void {
    this.#keys.scan(from, to, visit);
  }
}

function lifeOf(index: KeyIndex): number {
  return index.version > 0 ? 1 : 0;
}

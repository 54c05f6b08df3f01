/**
 * Records which keys are attached to which leases, in two B+ trees outside the JavaScript heap. `byKey` maps a key to
 * its lease id. `#byLease` holds each lease id followed by an attached key, so that a lease's keys are adjacent.
 */

import { Slab } from "@quorate/base";
import { OPEN_END } from "../key-range.ts";
import { KeyBuffer } from "../pages/key-buffer.ts";
import type { Page } from "../pages/page.ts";
import { PagePool } from "../pages/page-pool.ts";
import { keyAt, PageTree } from "../pages/page-tree.ts";
import type { LeaseAttachments } from "./lease-attachments.ts";

const ID_BYTES = 8;
/**
 * An iterator copies keys out of the tree in batches, so that the tree may change during the iteration. A batch ends
 * when it has reached one of these sizes.
 */
const BATCH_KEYS = 64;
const BATCH_BYTES = 1024 * 1024;
const SLAB_BYTES = 8 * 1024;
const KEY = new KeyBuffer();
const PAIR = new KeyBuffer();

/** The part of `Set` that the readers of a lease's keys need. */
export interface KeySet extends Iterable<string> {
  readonly size: number;
  has(key: string): boolean;
}

/** A set of keys that iterates in byte order. */
export interface SortedKeys extends KeySet {
  /** Returns the first key that is not below `from`, which may be `OPEN_END`. */
  firstFrom(from: string): string | undefined;
}

export class LeaseIndex implements LeaseAttachments {
  /**
   * Maps each key to its lease id. It is public so that checkpoint.ts can save it to disk. `#byLease` is not saved,
   * because `relink` can rebuild it from this tree.
   */
  readonly byKey: PageTree;
  readonly #byLease: PageTree;

  constructor(pool: PagePool = new PagePool()) {
    this.byKey = new PageTree(pool);
    this.#byLease = new PageTree(pool);
  }

  /** Returns the key's lease, or 0n if it has none. */
  leaseOf(key: string): bigint {
    return this.byKey.seekLatin1(key) ? leaseAt(this.byKey.leaf, this.byKey.slot) : 0n;
  }

  /** Returns the lease of the key `bytes[start, end)`, or 0n. */
  leaseOfBytes(bytes: Uint8Array, start: number, end: number): bigint {
    const { byKey } = this;
    return byKey.size > 0 && byKey.seek(bytes, start, end) ? leaseAt(byKey.leaf, byKey.slot) : 0n;
  }

  /** Returns true if any key in `[from, to)` has a lease. */
  hasAnyIn(from: string, to: string): boolean {
    const first = this.byKey.walk(from, undefined, () => false);
    return first !== undefined && first < to;
  }

  /** A live view of the keys of a lease, in byte order. */
  keysOf(lease: bigint): SortedKeys {
    return new AttachedKeys(this.#byLease, lease);
  }

  /** Returns a copy of the keys of a lease, in byte order. */
  copyKeysOf(lease: bigint): Uint8Array[] {
    const slab = new Slab(SLAB_BYTES);
    const keys: Uint8Array[] = [];
    this.#byLease.walk(prefixOf(lease), endOf(lease), (leaf, slot) => {
      const { bytes, length } = leaf.readKey(slot, PAIR);
      const key = slab.allocate(length - ID_BYTES);
      for (let i = ID_BYTES; i < length; i++) key[i - ID_BYTES] = bytes[i]!;
      keys.push(key);
      return true;
    });
    return keys;
  }

  setLease(key: string, lease: bigint): void {
    if (lease !== 0n || this.byKey.size > 0) this.setLeaseOfBytes(KEY.setLatin1(key).bytes, 0, key.length, lease);
  }

  setLeaseOfBytes(bytes: Uint8Array, start: number, end: number, lease: bigint): void {
    const { byKey } = this;
    if (lease === 0n && byKey.size === 0) return;
    const before = byKey.seek(bytes, start, end) ? leaseAt(byKey.leaf, byKey.slot) : 0n;
    if (before === lease) return;
    if (before === 0n) byKey.insert(ID_BYTES);
    else if (this.#seekPair(before, bytes, start, end)) this.#byLease.remove();
    if (lease === 0n) return byKey.remove();
    byKey.leaf.view.setBigInt64(byKey.leaf.valueAt(byKey.slot), lease);
    this.#addPair(lease, bytes, start, end);
  }

  /**
   * Rebuilds `#byLease` for up to `limit` keys, after `byKey` was loaded from disk. Returns the key at which to
   * continue, or undefined at the end.
   */
  relink(from: string, limit: number): string | undefined {
    let left = limit;
    return this.byKey.walk(from, undefined, (leaf, slot) => {
      if (left-- === 0) return false;
      const { bytes, length } = leaf.readKey(slot, KEY);
      this.#addPair(leaseAt(leaf, slot), bytes, 0, length);
      return true;
    });
  }

  #addPair(lease: bigint, bytes: Uint8Array, start: number, end: number): void {
    if (!this.#seekPair(lease, bytes, start, end)) this.#byLease.insert(0);
    this.#byLease.setWeight(1);
  }

  #seekPair(lease: bigint, bytes: Uint8Array, start: number, end: number): boolean {
    PAIR.resize(ID_BYTES + end - start);
    PAIR.view.setBigInt64(0, lease);
    PAIR.bytes.set(bytes.subarray(start, end), ID_BYTES);
    return this.#byLease.seek(PAIR.bytes, 0, PAIR.length);
  }
}

class AttachedKeys implements SortedKeys {
  readonly #pairs: PageTree;
  readonly #from: string;
  readonly #to: string | undefined;

  constructor(pairs: PageTree, lease: bigint) {
    this.#pairs = pairs;
    this.#from = prefixOf(lease);
    this.#to = endOf(lease);
  }

  get size(): number {
    return this.#pairs.weightOf(this.#from, this.#to);
  }

  has(key: string): boolean {
    return this.#pairs.seekLatin1(this.#from + key);
  }

  firstFrom(from: string): string | undefined {
    if (from === OPEN_END) return undefined;
    return this.#pairs.walk(this.#from + from, this.#to, () => false)?.slice(ID_BYTES);
  }

  *[Symbol.iterator](): Iterator<string> {
    for (let from: string | undefined = this.#from; from !== undefined;) {
      const batch: string[] = [];
      let bytes = 0;
      from = this.#pairs.walk(from, this.#to, (leaf, slot) => {
        if (batch.length === BATCH_KEYS || bytes >= BATCH_BYTES) return false;
        bytes += leaf.keyLength(slot);
        batch.push(keyAt(leaf, slot).slice(ID_BYTES));
        return true;
      });
      yield* batch;
    }
  }
}

function leaseAt(leaf: Page, slot: number): bigint {
  return leaf.view.getBigInt64(leaf.valueAt(slot));
}

/** Returns the end of a lease's range in `#byLease`. Lease -1 is all 0xff bytes and sorts last, so it has no end. */
function endOf(lease: bigint): string | undefined {
  return lease === -1n ? undefined : prefixOf(lease + 1n);
}

function prefixOf(lease: bigint): string {
  PAIR.resize(ID_BYTES);
  PAIR.view.setBigInt64(0, lease);
  return PAIR.toLatin1();
}

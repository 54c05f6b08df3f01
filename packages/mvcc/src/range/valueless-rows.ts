/**
 * Builds the rows of a keys-only range without reading the backend. The indexes hold every field of a key's newest row
 * except the value.
 *
 * Imported data can break that rule. A row may name a lease that does not exist, and the lease index does not record
 * such a lease. So rows are built from the indexes only after a scan has confirmed that the store has no such row.
 */

import { sizeId, sizeNumber, Writer } from "@quorate/proto";
import type { KeyIndex } from "../indexes/key-index.ts";
import type { LeaseIndex } from "../indexes/lease-index.ts";
import { KeyBuffer } from "../pages/key-buffer.ts";
import { newRowSlab, writeRowHead, writeRowLease } from "../rows/row.ts";

const KEY = new KeyBuffer();
/** The bytes of the four protobuf tags, for `key`, `create_revision`, `mod_revision` and `version`. */
const TAG_BYTES = 4;

export class ValuelessRows {
  readonly #leases: LeaseIndex | undefined;
  readonly #slab = newRowSlab();
  #index: "unchecked" | "trusted" | "distrusted" = "unchecked";
  /** The lease and the key length that the last call of `prepare` found, for `write` to use. */
  #lease = 0n;
  #keyLength = 0;
  /**
   * The lease index. `beginSlice` sets this to undefined if no key in its range has a lease, so that `prepare` can skip
   * the lookup for each key.
   */
  #leasesOfSlice: LeaseIndex | undefined;
  /** The writer that was used last, with a view of its bytes. */
  #target: { readonly w: Writer; readonly view: DataView } | undefined;

  /**
   * @param leases Undefined if the store does not track leases. All rows must then be read from the backend.
   */
  constructor(leases: LeaseIndex | undefined) {
    this.#leases = leases;
  }

  /** Allows KeyValues to be built from the indexes. Call this once all stored rows have been compared with them. */
  trustIndex(): void {
    if (this.#index === "unchecked") this.#index = "trusted";
  }

  /** Stops building KeyValues from the indexes for good. Call this if a stored row differs from the indexes. */
  distrustIndex(): void {
    this.#index = "distrusted";
  }

  /**
   * Checks whether any key in `[from, to)` has a lease. Call this before calling `prepare` for those keys, and again
   * whenever the store may have changed.
   */
  beginSlice(from: string, to: string): void {
    this.#leasesOfSlice = this.#leases?.hasAnyIn(from, to) === true ? this.#leases : undefined;
  }

  /**
   * Prepares a row without a value, for the key's change at position `at`. Returns the row's length, or 0 if the row
   * cannot be built from the indexes and must be read from the backend.
   */
  prepare(key: KeyIndex, at: number): number {
    if (this.#index !== "trusted" || this.#leases === undefined || at !== key.length - 1) return 0;
    const length = key.keyLength;
    if (length === 0) return 0;
    this.#keyLength = length;
    this.#lease = this.#leasesOfSlice?.leaseOfBytes(key.readKey(KEY).bytes, 0, length) ?? 0n;
    const numbers = sizeNumber(length) + sizeNumber(key.created) + sizeNumber(key.modMain) + sizeNumber(key.version);
    return TAG_BYTES + numbers + length + (this.#lease === 0n ? 0 : 1 + sizeId(this.#lease));
  }

  /** Encodes the KeyValue of the last `prepare` call into `w`. */
  write(key: KeyIndex, w: Writer): void {
    if (this.#target?.w !== w) this.#target = { w, view: new DataView(w.bytes.buffer, w.bytes.byteOffset) };
    key.copyKey(this.#target.view, writeRowHead(w, this.#keyLength, key.created, key.modMain, key.version));
    writeRowLease(w, this.#lease);
  }

  /** Returns the encoded KeyValue of the last `prepare` call. `length` is the result of that call. */
  take(key: KeyIndex, length: number): Uint8Array {
    const w = new Writer(this.#slab.allocate(length));
    this.write(key, w);
    return w.bytes;
  }
}

/**
 * Builds the rows of a keys-only range from the indexes, which hold every field of a key's newest row except its value.
 * Imported data can break that rule: a row may name a lease that does not exist, and its key is then attached to none.
 * So the indexes are used only after a scan has found no such row.
 */

import { sizeId, sizeNumber, Writer } from "@quorate/proto";
import type { KeyIndex } from "./key-index.ts";
import type { LeaseIndex } from "./lease-index.ts";
import { KeyBuffer } from "./pages/key-buffer.ts";
import { newRowSlab, writeRowHead, writeRowLease } from "./row.ts";

const KEY = new KeyBuffer();
/** The key, the two revisions and the version have a tag each. */
const TAG_BYTES = 4;

export class ValuelessRows {
  readonly #leases: LeaseIndex | undefined;
  readonly #slab = newRowSlab();
  #index: "unchecked" | "trusted" | "distrusted" = "unchecked";
  /** The lease of the row that was prepared last. */
  #lease = 0n;

  /** @param leases undefined for a store that does not track leases; it builds no rows. */
  constructor(leases: LeaseIndex | undefined) {
    this.#leases = leases;
  }

  /** Call when all rows have been compared with the indexes. */
  trustIndex(): void {
    if (this.#index === "unchecked") this.#index = "trusted";
  }

  /** Call for a row that cannot be built from the indexes. */
  distrustIndex(): void {
    this.#index = "distrusted";
  }

  /** Prepares the row of a key's change number `at` without its value. Returns its length, or 0 if it must be read. */
  prepare(key: KeyIndex, at: number): number {
    if (this.#index !== "trusted" || this.#leases === undefined || at !== key.length - 1) return 0;
    const { bytes, length } = key.readKey(KEY);
    if (length === 0) return 0;
    this.#lease = this.#leases.leaseOfBytes(bytes, 0, length);
    const numbers = sizeNumber(length) + sizeNumber(key.created) + sizeNumber(key.modMain) + sizeNumber(key.version);
    return TAG_BYTES + numbers + length + (this.#lease === 0n ? 0 : 1 + sizeId(this.#lease));
  }

  /** Writes the row that was prepared last. */
  write(key: KeyIndex, w: Writer): void {
    writeRowHead(w, KEY.bytes, 0, KEY.length, key.created, key.modMain, key.version);
    writeRowLease(w, this.#lease);
  }

  /** Returns the row that was prepared last. */
  take(key: KeyIndex, length: number): Uint8Array {
    const w = new Writer(this.#slab.allocate(length));
    this.write(key, w);
    return w.bytes;
  }
}

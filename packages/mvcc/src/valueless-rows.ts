/**
 * Builds the rows of a keys-only range from the indexes, which hold every field of a key's newest row except its value.
 * Imported data can break that rule: a row may name a lease that does not exist, and its key is then attached to none.
 * So the indexes are used only after a scan has found no such row.
 */
import type { KeyIndex } from "./key-index.ts";
import type { LeaseIndex } from "./lease-index.ts";
import { KeyBuffer } from "./pages/key-buffer.ts";
import { encodePlainRow, newRowSlab } from "./row.ts";

const KEY = new KeyBuffer();

export class ValuelessRows {
  readonly #leases: LeaseIndex | undefined;
  readonly #slab = newRowSlab();
  #index: "unchecked" | "trusted" | "distrusted" = "unchecked";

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

  /** Returns the row of a key's change number `at` without its value, or undefined if it must be read. */
  build(key: KeyIndex, at: number): Uint8Array | undefined {
    if (this.#index !== "trusted" || this.#leases === undefined || at !== key.length - 1) return undefined;
    const { bytes, length } = key.readKey(KEY);
    if (length === 0) return undefined;
    const lease = this.#leases.leaseOfBytes(bytes, 0, length);
    const spans = { keyStart: 0, keyEnd: length, valueStart: 0, valueEnd: 0, lease };
    return encodePlainRow(bytes, spans, key.modMain, key, this.#slab);
  }
}

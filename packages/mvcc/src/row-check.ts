/**
 * Compares the backend's rows with indexes that came from a checkpoint: a sample before they are used, and all rows in
 * the background. The backend verifies each row's checksum as it is read.
 */
import { type BackendReader, latin1FromBytes } from "@quorate/base";
import { MvccError } from "./errors.ts";
import type { Indexes } from "./indexes.ts";
import { isTombstone, mainOf, subOf } from "./revision.ts";
import { readRowHead } from "./row-head.ts";
import { RowWalk } from "./row-walk.ts";

const SAMPLES = 128;
const SAMPLE_ROWS = 4;

export class RowCheck {
  readonly #backend: BackendReader;
  readonly #indexes: Indexes;
  readonly #rows: RowWalk;

  constructor(backend: BackendReader, indexes: Indexes) {
    this.#backend = backend;
    this.#indexes = indexes;
    this.#rows = new RowWalk(backend, indexes.revision);
  }

  /** Checks the next `budget` rows while the store is in use. True after the last. @throws MvccError `Corrupt`. */
  step(budget: number): boolean {
    return this.#rows.step(budget, (key, row) => this.#check(key, row, true));
  }

  /** Checks rows that are spread over all revisions, before newer rows are replayed. @throws MvccError `Corrupt`. */
  sample(): void {
    const { revision } = this.#indexes;
    for (let rev = revision; rev > 0; rev -= Math.ceil(revision / SAMPLES))
      new RowWalk(this.#backend, revision, rev).step(SAMPLE_ROWS, (key, row) => this.#check(key, row, false));
  }

  #check(key: Uint8Array, row: Uint8Array, checksLease: boolean): void {
    if (this.#matches(key, row, checksLease)) return;
    throw new MvccError("Corrupt", `the row at revision ${mainOf(key)}/${subOf(key)} does not match the index`);
  }

  #matches(key: Uint8Array, row: Uint8Array, checksLease: boolean): boolean {
    const { keys, leases } = this.#indexes;
    const { keyStart, keyEnd, created, version, lease } = readRowHead(row);
    const revisions = keys.getBytes(row, keyStart, keyEnd);
    const at = revisions?.indexOf(mainOf(key), subOf(key)) ?? -1;
    if (revisions === undefined || at < 0 || revisions.tombstoneAt(at) !== isTombstone(key)) return false;
    if (at < revisions.length - 1 || isTombstone(key)) return true;
    if (revisions.created !== created || revisions.version !== Math.max(1, version)) return false;
    if (!checksLease || leases.byKey.size === 0) return true;
    // A key whose row names an unknown lease is attached to none.
    return [0n, lease].includes(leases.leaseOf(latin1FromBytes(row, keyStart, keyEnd)));
  }
}

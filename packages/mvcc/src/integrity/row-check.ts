/**
 * Compares the backend's rows with the indexes. A sample of the rows is checked before an index loaded from disk is
 * used, and all rows are checked later in the background. The backend verifies each row's checksum as it is read.
 * The check also gives the index the rows' lengths, which an old checkpoint lacks.
 */
import type { BackendReader } from "@quorate/base";
import { MvccError } from "../errors.ts";
import type { Indexes } from "../indexes/indexes.ts";
import { isTombstone, mainOf, subOf } from "../rows/revision.ts";
import { readRowHead } from "../rows/row-head.ts";
import { RowWalk } from "../rows/row-walk.ts";

const SAMPLES = 128;
const SAMPLE_ROWS = 4;

/**
 * How a row compares with the indexes. `compatible` means that the version or the lease differs for a valid reason, for
 * example because the row names a lease that does not exist.
 */
type Match = "equal" | "compatible" | "different";

/**
 * Called for each row that passes the check.
 * @param isDescribed False if this is the key's newest row and its version or lease differs from the indexes.
 */
type Checked = (key: Uint8Array, row: Uint8Array, isDescribed: boolean) => void;

export class RowCheck {
  readonly #backend: BackendReader;
  readonly #indexes: Indexes;
  readonly #rows: RowWalk;

  constructor(backend: BackendReader, indexes: Indexes) {
    this.#backend = backend;
    this.#indexes = indexes;
    this.#rows = new RowWalk(backend, indexes.revision);
  }

  /**
   * Checks the next `budget` rows while the store is in use. Returns true once all rows are checked.
   * @throws MvccError `Corrupt`.
   */
  step(budget: number, checked: Checked = () => {}): boolean {
    return this.#rows.step(budget, (key, row) => checked(key, row, this.#check(key, row, true) === "equal"));
  }

  /**
   * Checks a sample of rows, spread over all revisions. It runs right after the indexes are loaded from disk.
   * @throws MvccError `Corrupt`.
   */
  sample(): void {
    const { revision } = this.#indexes;
    for (let rev = revision; rev > 0; rev -= Math.ceil(revision / SAMPLES))
      new RowWalk(this.#backend, revision, rev).step(SAMPLE_ROWS, (key, row) => this.#check(key, row, false));
  }

  #check(key: Uint8Array, row: Uint8Array, checksLease: boolean): Match {
    const match = this.#match(key, row, checksLease);
    if (match !== "different") return match;
    throw new MvccError("Corrupt", `the row at revision ${mainOf(key)}/${subOf(key)} does not match the index`);
  }

  #match(key: Uint8Array, row: Uint8Array, checksLease: boolean): Match {
    const { keys, leases } = this.#indexes;
    const { keyStart, keyEnd, created, version, lease } = readRowHead(row);
    const revisions = keys.getBytes(row, keyStart, keyEnd);
    const at = revisions?.indexOf(mainOf(key), subOf(key)) ?? -1;
    if (revisions === undefined || at < 0 || revisions.tombstoneAt(at) !== isTombstone(key)) return "different";
    if (at < revisions.length - 1 || isTombstone(key)) return "equal";
    if (revisions.created !== created || revisions.version !== Math.max(1, version)) return "different";
    revisions.rowLength = row.length;
    const attached = checksLease ? leases.leaseOfBytes(row, keyStart, keyEnd) : lease;
    // A key without a lease in the index is not an error, because its row may name a lease that does not exist.
    if (attached !== lease) return attached === 0n ? "compatible" : "different";
    // The index cannot reproduce a row whose version or create revision is 0, so that row is not "equal". The row that
    // etcdutl's `--bump-revision` writes is exempt, because its key is empty and no range returns it.
    return (version > 0 && created > 0) || keyStart === keyEnd ? "equal" : "compatible";
  }
}

/**
 * Finds the rows of a backup that would survive a compaction at the restored revision. This takes two sorts on disk.
 * The first sorts by key, to find the last row of each key. The second sorts those rows by revision, which is the order
 * of the backup. A later pass over the backup can then match the rows one by one.
 */
import { latin1FromBytes } from "@quorate/base";
import { encodeRevision, type Revision } from "@quorate/mvcc";
import { sizeKeyValue } from "@quorate/proto";
import type { HistorySizes } from "./history.ts";
import { KeySorter } from "./node-key-sorter.ts";
import { type Row, visitChanges, visitSnapshot } from "./node-rows.ts";
import type { Source } from "./node-source.ts";

/** The bytes that a backend row needs besides its key and value: revision, checksum and node header. */
const ROW_OVERHEAD_BYTES = 32;

export class CurrentRows {
  readonly #dirs: readonly string[];
  /** The rows that a compaction keeps, sorted by their encoded revision. */
  readonly #byRevision: KeySorter;

  /** @param dirs the directories to try for temporary files. Those files hold all keys, but no values. */
  constructor(dirs: readonly string[]) {
    this.#dirs = dirs;
    this.#byRevision = new KeySorter({ dirs });
  }

  async read(source: Source): Promise<HistorySizes> {
    const sizes = { snapshotBytes: 0, changeBytes: 0, currentBytes: 0 };
    const byKey = new KeySorter({ dirs: this.#dirs });
    const visit = ({ revision: { main, sub }, isDelete, kv, stored }: Row): void => {
      const length = ROW_OVERHEAD_BYTES + sizeKeyValue(kv);
      sizes[stored === undefined ? "changeBytes" : "snapshotBytes"] += length;
      if (isDelete && main === source.plan.revision) sizes.currentBytes += length;
      // No value is stored here, so the `value` field carries the row's sub revision and size instead.
      const value = isDelete ? undefined : { at: sub, length };
      byKey.add({ key: latin1FromBytes(kv.key), value, lease: 0n, modRevision: main });
    };
    try {
      await visitSnapshot(source, { visit });
      await visitChanges(source, { visit });
      for (const record of byKey.keys()) {
        const { at: sub, length } = record.value!;
        sizes.currentBytes += length;
        this.#byRevision.add({ ...record, key: latin1FromBytes(encodeRevision({ main: record.modRevision, sub })) });
      }
      return sizes;
    } finally {
      byKey.close();
    }
  }

  /**
   * Returns a function that tells whether a row is the latest version of a key that still exists. The function must be
   * called in ascending revision order.
   */
  matcher(): (revision: Revision) => boolean {
    const rows = this.#byRevision.keys();
    let next = rows.next().value;
    return ({ main, sub }) => {
      for (; next; next = rows.next().value) {
        const order = next.modRevision - main || next.value!.at - sub;
        if (order >= 0) return order === 0;
      }
      return false;
    };
  }

  close(): void {
    this.#byRevision.close();
  }
}

/** Checks the lines of a dump, and writes them in transactions that fit the cluster's limits. */
import { compareBytes, latin1FromBytes } from "@quorate/base";
import { type Client, op, type RestoredLeases, type DumpRow as Row } from "@quorate/client";
import { Failure, failureOf, hasCode } from "../failure.ts";

export type Survey = {
  readonly count: number;
  /**
   * The rows that the cluster is most likely to refuse. The largest row may exceed the request limit, and the rows with
   * the lowest and highest keys may be outside the user's permissions.
   */
  readonly extremes: readonly Row[];
};

/** A batch is limited to the default --max-txn-ops, and to a third of the default --max-request-bytes. */
const BATCH_ROWS = 128;
export const BATCH_BYTES: number = 512 * 1024;

/** Checks all rows, and announces their leases. */
export async function survey(
  rows: AsyncIterable<Row>,
  leases: RestoredLeases | undefined,
  onProgress: (count: number) => void,
): Promise<Survey> {
  let count = 0;
  let [largest, first, last]: (Row | undefined)[] = [];
  for await (const row of rows) {
    leases?.expect(row.lease);
    if (largest === undefined || sizeOf(row) > sizeOf(largest)) largest = row;
    if (first === undefined || compareBytes(row.key, first.key) < 0) first = row;
    if (last === undefined || compareBytes(row.key, last.key) > 0) last = row;
    if (++count % BATCH_ROWS === 0) onProgress(count);
  }
  return { count, extremes: [...new Set([largest, first, last])].flatMap((row) => row ?? []) };
}

/**
 * Asks the cluster whether it would accept a row, without writing the row. The put is in a transaction branch that
 * never runs, but the cluster still checks the put's size and the user's permission.
 */
export async function probe(db: Client, { key, value, line }: Row): Promise<void> {
  try {
    await db.txn({ failure: [op.put(key, value)] });
  } catch (error) {
    if (!hasCode(error, "RequestTooLarge") && !hasCode(error, "PermissionDenied")) throw error;
    throw new Failure(`line ${line}: ${failureOf(error).message}`);
  }
}

/** Writes rows in order, so if a key occurs on several lines, the last line wins. */
export class Loader {
  readonly #db: Client;
  readonly #leases: RestoredLeases;
  #maxRows = BATCH_ROWS;
  /** The number of rows written so far, and the line number of the last one. */
  count = 0;
  line = 0;
  /** The number of rows in `count` that needed no write, because their key has the value and a lease. */
  unchanged = 0;

  constructor(db: Client, leases: RestoredLeases) {
    this.#leases = leases;
    this.#db = db;
  }

  async load(rows: AsyncIterable<Row>, onProgress: () => void): Promise<void> {
    // etcd rejects a transaction that puts a key twice, so a repeated key starts a new batch.
    const batch = new Map<string, Row>();
    let bytes = 0;
    for await (const row of rows) {
      const name = latin1FromBytes(row.key);
      if (batch.size >= this.#maxRows || bytes + sizeOf(row) > BATCH_BYTES || batch.has(name)) {
        await this.#write([...batch.values()]);
        onProgress();
        batch.clear();
        bytes = 0;
      }
      batch.set(name, row);
      bytes += sizeOf(row);
    }
    await this.#write([...batch.values()]);
  }

  /** Writes a batch. The cluster does not publish its request limits, so a batch that exceeds one is split in half. */
  async #write(rows: readonly Row[]): Promise<void> {
    if (rows.length === 0) return;
    try {
      await this.#leases.attach(rows, async (choices) => {
        const success = rows.flatMap(({ key, value }, i) => {
          const { lease, isUnchanged } = choices[i]!;
          return isUnchanged ? [] : [op.put(key, value, { lease })];
        });
        await this.#db.txn({ success });
        this.unchanged += rows.length - success.length;
      });
      this.count += rows.length;
      this.line = rows.at(-1)!.line;
    } catch (error) {
      const isTooMany = isTooManyOps(error);
      if (rows.length === 1 || !(isTooMany || hasCode(error, "RequestTooLarge"))) throw error;
      const half = Math.ceil(rows.length / 2);
      if (isTooMany) this.#maxRows = Math.min(this.#maxRows, half);
      await this.#write(rows.slice(0, half));
      await this.#write(rows.slice(half));
    }
  }
}

/** Returns true if a transaction was rejected for exceeding --max-txn-ops. */
export function isTooManyOps(error: unknown): boolean {
  return hasCode(error, "InvalidArgument") && error.message.includes("too many operations");
}

function sizeOf({ key, value }: Row): number {
  return key.length + value.length;
}

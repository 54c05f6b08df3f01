/**
 * Writes many keys in transactions that fit the cluster's limits, and counts exactly what it has done. Each key has its
 * own nested transaction with its own comparisons. A key that someone else has changed is therefore skipped without
 * failing the rest of its batch.
 */
import { bytesFromLatin1, hasCode } from "@quorate/base";
import {
  type Client,
  type Comparison,
  compare,
  type Entry,
  type LeaseChoice,
  op,
  RestoredLeases,
  type SavedLease,
} from "@quorate/client";
import { covers, type Interval, type Key, only } from "../intervals.ts";

export type Row = {
  readonly key: Key;
  readonly value: Uint8Array;
  /** The lease that the key had. `RestoredLeases` decides which lease it gets. */
  readonly lease: SavedLease | undefined;
  /** For a copy or rename, the original key as it was read. */
  readonly source?: Source;
  /** For an import, the row's line number in the file. */
  readonly line?: number;
};

type Source = {
  readonly key: Key;
  readonly modRevision: number;
  readonly isMoved: boolean;
};

/** `entries` has the key as it was before the transaction, if it existed. */
type Result = { readonly row: Row; readonly succeeded: boolean; readonly entries: readonly Entry[] };

export type SkipReason =
  "exists" | "unchanged" | "changed" | "denied" | "tooLarge" | "overlaps" | "emptyName" | "compacted" | "contender";

export type Skip = { readonly key: Key; readonly reason: SkipReason };

export type Tally = {
  /** The number of keys written. `replaced` counts how many of them already existed. */
  readonly written: number;
  readonly replaced: number;
  /** The number of input rows that overwrote a key which an earlier row of the same job had written. */
  readonly repeated: number;
  /** The number of leases that ended while their keys were being written. */
  readonly lostLeases: number;
  /** For each reason, the number of skipped keys and the first few of those keys. */
  readonly skipped: ReadonlyMap<SkipReason, { readonly count: number; readonly keys: readonly Key[] }>;
  /**
   * The last input row that is known to be written or skipped. No later row has been written, except perhaps the rows
   * in `uncertain`.
   */
  readonly last: Row | undefined;
  /** The rows of a transaction whose outcome is unknown: all or none of it was applied. */
  readonly uncertain: readonly Row[];
};

export type WriterOptions = {
  readonly writable: readonly Interval[];
  /** An existing key is overwritten only if its mod revision is at most this. If unset, no key is overwritten. */
  readonly replaceUpTo?: number | undefined;
  /** The leases of the rows, if they have been announced. */
  readonly leases?: RestoredLeases | undefined;
  /** Called after each batch with the keys that were written. */
  readonly onWritten?: ((keys: readonly Key[]) => void) | undefined;
};

/**
 * The limits of one transaction. `rows` is half of the default --max-txn-ops, which leaves the rest for the nested
 * operations. `bytes` is a third of the default --max-request-bytes.
 */
const BATCH = { rows: 64, bytes: 512 * 1024 } as const;
const NAMED_KEYS = 5;

export const NOTHING_DONE: Tally = {
  written: 0,
  replaced: 0,
  repeated: 0,
  lostLeases: 0,
  skipped: new Map(),
  last: undefined,
  uncertain: [],
};

export class Writer {
  tally: Tally = NOTHING_DONE;
  readonly #db: Client;
  readonly #leases: RestoredLeases;
  readonly #options: WriterOptions;
  /** The revisions of this writer's transactions, by which it recognizes keys that it has written itself. */
  readonly #revisions = new Set<number>();
  #maxRows: number = BATCH.rows;

  constructor(db: Client, options: WriterOptions) {
    this.#leases = options.leases ?? new RestoredLeases(db);
    this.#db = db;
    this.#options = options;
  }

  /** Writes in order, so the last row of a key wins. `signal` stops it only between transactions. */
  async write(rows: AsyncIterable<Row | Skip>, signal: AbortSignal): Promise<void> {
    // The rows of the next transaction. They are indexed by key, because a transaction must not put a key twice.
    const batch = new Map<Key, Row>();
    let bytes = 0;
    for await (const row of rows) {
      signal.throwIfAborted();
      if ("reason" in row) this.#skip(row);
      else if (!covers(this.#options.writable, only(row.key))) this.#skip({ key: row.key, reason: "denied" });
      else {
        if (batch.size >= this.#maxRows || bytes + sizeOf(row) > BATCH.bytes || batch.has(row.key)) {
          await this.#send([...batch.values()], signal);
          batch.clear();
          bytes = 0;
        }
        batch.set(row.key, row);
        bytes += sizeOf(row);
      }
    }
    await this.#send([...batch.values()], signal);
  }

  /** Commits a batch. The cluster's limits are unknown, so a batch that is refused as too large is split in half. */
  async #send(rows: readonly Row[], signal: AbortSignal): Promise<void> {
    if (rows.length === 0) return;
    signal.throwIfAborted();
    try {
      await this.#commit(rows);
    } catch (error) {
      const isTooMany = hasCode(error, "InvalidArgument") && error.message.includes("too many operations");
      const isTooLarge = hasCode(error, "RequestTooLarge");
      if (rows.length === 1 && isTooLarge) return this.#skip({ key: rows[0]!.key, reason: "tooLarge" });
      if (rows.length === 1 || !(isTooMany || isTooLarge)) throw error;
      const half = Math.ceil(rows.length / 2);
      if (isTooMany) this.#maxRows = Math.min(this.#maxRows, half);
      await this.#send(rows.slice(0, half), signal);
      await this.#send(rows.slice(half), signal);
    }
  }

  async #commit(rows: readonly Row[]): Promise<void> {
    const { replaceUpTo = 0, onWritten } = this.#options;
    const results = await this.#apply(rows, () => replaceUpTo);
    const written: Key[] = [];
    const repeats = new Map<Row, number>();
    let { replaced } = this.tally;
    for (const { row, succeeded, entries } of results) {
      const found = entries[0]?.modRevision;
      if (succeeded) {
        written.push(row.key);
        replaced += entries.length;
      } else if (found !== undefined && this.#revisions.has(found)) repeats.set(row, found);
      else if (found !== undefined && replaceUpTo === 0) this.#skip({ key: row.key, reason: "exists" });
      else this.#skip({ key: (found ?? 0) > replaceUpTo ? row.key : (row.source ?? row).key, reason: "changed" });
    }
    this.tally = { ...this.tally, written: this.tally.written + written.length, replaced };
    onWritten?.(written);
    if (repeats.size > 0) await this.#repeat(repeats);
    this.tally = { ...this.tally, last: rows.at(-1) };
  }

  /** Writes rows whose keys this writer has already written. `repeats` has the revision of each earlier write. */
  async #repeat(repeats: ReadonlyMap<Row, number>): Promise<void> {
    for (const { row, succeeded } of await this.#apply([...repeats.keys()], (one) => repeats.get(one)!))
      if (succeeded) this.tally = { ...this.tally, repeated: this.tally.repeated + 1 };
      else this.#skip({ key: row.key, reason: "changed" });
  }

  /** Returns the result of each row, except for unchanged keys with a lease, which it skips. */
  async #apply(rows: readonly Row[], replaceUpTo: (row: Row) => number): Promise<Result[]> {
    const saved = rows.map((row) => ({ ...row, key: bytesFromLatin1(row.key) }));
    try {
      const results = await this.#leases.attach(saved, (choices) => this.#transact(rows, choices, replaceUpTo));
      const sent = new Set(results.map(({ row }) => row));
      for (const row of rows) if (!sent.has(row)) this.#skip({ key: row.key, reason: "unchanged" });
      return results;
    } catch (error) {
      if (hasCode(error, "OutcomeUnknown")) this.tally = { ...this.tally, uncertain: rows };
      throw error;
    } finally {
      this.tally = { ...this.tally, lostLeases: this.#leases.lost };
    }
  }

  async #transact(
    rows: readonly Row[],
    choices: readonly LeaseChoice[],
    replaceUpTo: (row: Row) => number,
  ): Promise<Result[]> {
    // A rename must delete its source, even if the new key is there already.
    const sent = [...rows.entries()].filter(([i, { source }]) => !choices[i]!.isUnchanged || source?.isMoved);
    const success = sent.map(([i, row]) => guarded(row, choices[i]!.lease, replaceUpTo(row)));
    const { results, revision } = await this.#db.txn({ success });
    const outcomes = results as ReturnType<(typeof success)[number]["decode"]>[];
    if (outcomes.some(({ succeeded }) => succeeded)) this.#revisions.add(revision);
    return outcomes.map(({ succeeded, results: [{ entries }] }, i) => ({ row: sent[i]![1], succeeded, entries }));
  }

  #skip({ key, reason }: Skip): void {
    const { count = 0, keys = [] } = this.tally.skipped.get(reason) ?? {};
    const more = { count: count + 1, keys: count < NAMED_KEYS ? [...keys, key] : keys };
    this.tally = { ...this.tally, skipped: new Map(this.tally.skipped).set(reason, more) };
  }
}

/** Returns the number of rows that have been processed, whether they were written or skipped. */
export function rowsIn({ written, repeated, skipped }: Tally): number {
  return [...skipped.values()].reduce((sum, { count }) => sum + count, written + repeated);
}

/**
 * Builds the nested transaction for one row. Both branches first read the key, to report its previous state. The put
 * requires the key's mod revision to be at most `replaceUpTo`. A missing key has mod revision 0, so it always
 * qualifies.
 */
function guarded(row: Row, lease: bigint | undefined, replaceUpTo: number) {
  const { key, value, source } = row;
  const target = bytesFromLatin1(key);
  const before = op.range({ key: target, keysOnly: true });
  const removal = source?.isMoved ? [op.delete(bytesFromLatin1(source.key))] : [];
  return op.txn({
    compare: [compare.modRevision(target, "<", replaceUpTo + 1), ...(source ? guardsOf(source, row.lease?.id) : [])],
    success: [before, op.put(target, value, { lease }), ...removal],
    failure: [before],
  });
}

/**
 * Returns the conditions on the source key. A rename deletes the source, so the source must be unchanged, or a newer
 * value would be lost. A copy checks that the source still has its lease, so that an expired key is not copied.
 */
function guardsOf({ key, modRevision, isMoved }: Source, lease: bigint | undefined): Comparison[] {
  if (isMoved) return [compare.modRevision(bytesFromLatin1(key), "=", modRevision)];
  return lease === undefined ? [] : [compare.lease(bytesFromLatin1(key), "=", lease)];
}

/** Estimates the request bytes of a row. Its key appears up to four times, and its source key twice. */
function sizeOf({ key, value, source }: Row): number {
  return 4 * key.length + value.length + 2 * (source?.key.length ?? 0);
}

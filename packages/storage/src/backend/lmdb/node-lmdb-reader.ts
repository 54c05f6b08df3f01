/**
 * Reads committed rows on the event-loop thread, through its own handle on the writer's environment. Each read sees one
 * finished commit. Every row's checksum is verified.
 */
import { type BackendReader, type BucketName, messageOf, Slab } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import { damagedFile } from "../damage-errors.ts";
import { PageReader, type PageView } from "../pages/node-page-reader.ts";
import { checkedValue } from "../pages/node-row-scan.ts";
import { type Row, type RowCursor, visitRows } from "../row-cursor.ts";
import type { Transaction } from "./node-lmdb.ts";
import { type LmdbFile, openLmdbFile } from "./node-lmdb-file.ts";

/** Rows are copied into shared blocks of this size. A caller that keeps one row keeps the whole block in memory. */
const SLAB_BYTES = 32 * 1024;
const FIRST_KEY = Uint8Array.of(0);

type RangeOptions = {
  readonly transaction?: Transaction;
  /** If true, the next read overwrites a row's value. */
  readonly borrows?: boolean;
};

export class LmdbReader {
  #file: string;
  readonly #lmdb: LmdbFile;
  readonly #slab = new Slab(SLAB_BYTES);
  /** The key of the row being read. Its checksum needs the key, but the library decodes key and value separately. */
  #key: Uint8Array = FIRST_KEY;
  /**
   * A long-lived read transaction on the last commit that the writer has reported. Without this transaction, `lmdb`
   * would begin a new one in each turn of the event loop, and set a timer to end it. The open transaction wastes no
   * space, because the writer cannot reuse the pages of the last commit anyway.
   */
  #current: { readonly transaction: Transaction } | undefined;
  #pins = 0;
  /** True while LMDB reads a row of a range whose values are borrowed. */
  #isLending = false;
  #pageReader: PageReader | undefined;
  /** While this is set, reads use it instead of LMDB. See `bypassLibrary`. */
  #view: PageView | undefined;
  #isDetached = false;

  /** The writer must already have opened the file. */
  constructor(file: string, mapSizeBytes: number) {
    this.#file = file;
    const rows = {
      key: (memory: Uint8Array, start: number, end: number) => this.#takeKey(memory, start, end),
      value: (bucket: BucketName, stored: Uint8Array) => this.#takeValue(bucket, stored),
    };
    this.#lmdb = openLmdbFile({ file, mapSizeBytes, readOnly: true, rows });
  }

  /**
   * Until `useLibrary`, reads use our own validating page reader instead of LMDB, so that damage cannot crash the
   * process. No commit may be running during this call.
   */
  bypassLibrary(): void {
    this.#pageReader ??= new PageReader(this.#file);
    this.#view = this.#pageReader.view();
  }

  get usesLibrary(): boolean {
    return this.#view === undefined;
  }

  useLibrary(): void {
    if (!this.#isDetached) this.#view = undefined;
  }

  /**
   * Closes the file so that it can be replaced. Reads continue without LMDB from the file `copy`, which has the same
   * rows. No transaction from `pin` may be open.
   */
  detach(copy: string): Promise<void> {
    const pageReader = new PageReader(copy);
    const closed = this.close();
    this.#isDetached = true;
    this.#pageReader = pageReader;
    this.#view = pageReader.view();
    return closed;
  }

  /**
   * The committed value of a key.
   * @throws StorageError `Corrupt` where the row is damaged.
   */
  get(bucket: BucketName, key: Uint8Array, transaction?: Transaction): Uint8Array | undefined {
    if (this.#view !== undefined) return this.#view.get(bucket, key);
    this.#key = key;
    const table = this.#lmdb.tables[bucket];
    try {
      return table.get(key, transaction === undefined ? this.#latest() : { transaction });
    } catch (error) {
      throw readFailure(this.#file, error);
    }
  }

  /** Like `get`, but the next read overwrites the value. */
  borrow(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    if (this.#view !== undefined) return this.#view.get(bucket, key);
    try {
      const stored = this.#lmdb.tables[bucket].getBinaryFast(key, this.#latest());
      return stored && checkedValue(this.#file, bucket, key, stored);
    } catch (error) {
      throw readFailure(this.#file, error);
    }
  }

  /** The committed rows of a range. */
  rows(bucket: BucketName, from: Uint8Array, to: Uint8Array | undefined, how: RangeOptions = {}): RowCursor {
    const { transaction, borrows = false } = how;
    if (this.#view !== undefined) return this.#view.rows(bucket, from, to);
    const start = from.length === 0 ? FIRST_KEY : from;
    try {
      const range = { start, ...(to === undefined ? {} : { end: to }) };
      const options = { ...range, transaction: transaction ?? this.#latest().transaction };
      return this.#cursor(this.#lmdb.tables[bucket].getRange(options)[Symbol.iterator](), borrows);
    } catch (error) {
      throw readFailure(this.#file, error);
    }
  }

  #latest(): { readonly transaction: Transaction } {
    this.#current ??= { transaction: this.#lmdb.root.useReadTransaction() };
    return this.#current;
  }

  #endLatest(): void {
    this.#current?.transaction.done();
    this.#current = undefined;
    this.#lmdb.root.resetReadTxn();
  }

  #cursor(iterator: Iterator<Row>, borrows: boolean): RowCursor {
    return {
      next: () => {
        this.#isLending = borrows;
        try {
          const step = iterator.next();
          return step.done === true ? undefined : step.value;
        } catch (error) {
          throw readFailure(this.#file, error);
        } finally {
          this.#isLending = false;
        }
      },
      end: () => void iterator.return?.(),
    };
  }

  /** From now on reads see the newest commit. */
  renew(): void {
    this.#endLatest();
    if (this.#view !== undefined) this.bypassLibrary();
  }

  /** Opens a read transaction on the newest commit. LMDB does not reuse that commit's pages until `unpin`. */
  pin(): Transaction {
    if (this.#isDetached)
      throw new StorageError("SnapshotExpired", `${this.#file} is being replaced`, { path: this.#file });
    const { root } = this.#lmdb;
    this.#endLatest();
    const transaction = root.useReadTransaction();
    // Make other reads use a new transaction instead of the pinned transaction.
    root.resetReadTxn();
    this.#pins++;
    return transaction;
  }

  /** The number of transactions that are pinned. */
  get pins(): number {
    return this.#pins;
  }

  unpin(transaction: Transaction): void {
    transaction.done();
    this.#pins--;
  }

  /** Returns a reader for a transaction that `pin` has opened. */
  at(transaction: Transaction): BackendReader {
    // `#view`, which bypasses LMDB, may be one commit older than the transaction. Its pages are still safe from reuse.
    const view = this.#view;
    return {
      get: (bucket, key) => (view === undefined ? this.get(bucket, key, transaction) : view.get(bucket, key)),
      range: (bucket, from, to, visit) => {
        if (to !== undefined && to.length === 0) return;
        const rows = view?.rows(bucket, from, to) ?? this.rows(bucket, from, to, { transaction });
        visitRows(rows, visit);
      },
    };
  }

  /** The file has been renamed. */
  renamed(file: string): void {
    this.#file = file;
  }

  close(): Promise<void> {
    this.#pageReader?.close();
    if (this.#isDetached) return Promise.resolve();
    this.#endLatest();
    return this.#lmdb.root.close();
  }

  #takeKey(memory: Uint8Array, start: number, end: number): Uint8Array {
    const key = this.#slab.allocate(end - start);
    for (let i = start; i < end; i++) key[i - start] = memory[i]!;
    this.#key = key;
    return key;
  }

  #takeValue(bucket: BucketName, stored: Uint8Array): Uint8Array {
    const read = checkedValue(this.#file, bucket, this.#key, stored);
    if (this.#isLending) return read;
    const value = this.#slab.allocate(read.length);
    value.set(read);
    return value;
  }
}

/** LMDB validates little of what it reads, so an error here means damaged pages. */
function readFailure(file: string, error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  return damagedFile(file, `reading it failed: ${messageOf(error)}`, error);
}

/**
 * The part of the `lmdb` package that is used here, with types of our own: its declarations do not compile as an ES
 * module and leave out what we need. Only synchronous calls: its asynchronous writes have their own threads, queues and
 * rejections.
 */
import { requireLmdb } from "./node-lmdb-package.ts";

/** A read transaction that is kept. */
export type Transaction = {
  /** Gives it up. */
  readonly done: () => void;
};

export type LmdbTable = {
  readonly get: (key: Uint8Array, options?: { readonly transaction: Transaction }) => Uint8Array | undefined;
  readonly getRange: (options: RangeOptions) => Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;
  readonly getKeys: (options: RangeOptions) => Iterable<Uint8Array>;
  /** Inside of `transactionSync`. False where a condition did not hold. */
  readonly putSync: (key: Uint8Array, value: Uint8Array, options?: { readonly append: boolean }) => boolean;
  readonly doesExist: (key: Uint8Array) => boolean;
  /** False if there was no such row. */
  readonly removeSync: (key: Uint8Array) => boolean;
  readonly getStats: () => LmdbStats;
};

type RangeOptions = {
  readonly start?: Uint8Array;
  /** Present but undefined: no end. */
  readonly end?: Uint8Array | undefined;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly transaction?: Transaction;
};

export type LmdbRoot = LmdbTable & {
  /** Undefined where there is no such table and it is not to be made. */
  readonly openDB: (options: TableOptions) => LmdbTable | undefined;
  /** One transaction around `action`, on the disk when it returns; throws where any part fails. */
  readonly transactionSync: (action: () => void) => void;
  /** The number of the transaction that `transactionSync` is running. */
  readonly getWriteTxnId: () => number;
  readonly useReadTransaction: () => Transaction;
  readonly resetReadTxn: () => void;
  readonly readerCheck: () => number;
  readonly close: () => Promise<void>;
};

export type TableOptions = {
  readonly name: string;
  readonly create: boolean;
  readonly keyEncoder: {
    readonly writeKey: (key: Uint8Array, target: Uint8Array, at: number) => number;
    readonly readKey: (memory: Uint8Array, start: number, end: number) => Uint8Array;
  };
  readonly encoder: {
    readonly encode: (value: Uint8Array) => Uint8Array;
    readonly decode: (stored: Uint8Array) => Uint8Array;
  };
};

export type PageCounts = {
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
};

export type LmdbStats = PageCounts & {
  readonly pageSize: number;
  readonly lastPageNumber: number;
  readonly mapSize: number;
  readonly root: PageCounts;
  readonly free: PageCounts;
};

export type LmdbOptions = {
  readonly path: string;
  readonly noSubdir: boolean;
  readonly readOnly: boolean;
  readonly mapSize: number;
  readonly maxDbs: number;
  readonly maxReaders: number;
  readonly permissionsMode: number;
  readonly overlappingSync: boolean;
  readonly safeRestore: boolean;
  readonly noSync: boolean;
  readonly noMetaSync: boolean;
  readonly mapAsync: boolean;
  readonly useWritemap: boolean;
  readonly noMemInit: boolean;
  readonly noReadAhead: boolean;
  readonly remapChunks: boolean;
  readonly cache: boolean;
  readonly compression: boolean;
  readonly encoding: "binary";
  readonly keyEncoding: "binary";
};

type LmdbModule = {
  readonly open: (options: LmdbOptions) => LmdbRoot;
  readonly asBinary: (value: Uint8Array) => Uint8Array;
};

const lmdb = loadLmdb();

export const openLmdb: LmdbModule["open"] = lmdb.open;
/**
 * Wraps a value for `putSync` of the root, and for nothing else. Without it the library checks the value with
 * `instanceof`, which fails in the realms of test runners.
 */
export const asBinary: LmdbModule["asBinary"] = lmdb.asBinary;

/** The system's loader names only the first symbol version that it misses, so the error gets the real requirement. */
function loadLmdb(): LmdbModule {
  try {
    return requireLmdb() as LmdbModule;
  } catch (error) {
    if (error instanceof Error && /\b(GLIBC|GLIBCXX|CXXABI)_[\d.]+' not found/.test(error.message)) {
      error.message =
        "this system's libraries are too old: LMDB needs glibc 2.34 and the libstdc++ of GCC 11, as in RHEL 9, " +
        `Debian 12 and Ubuntu 22.04; upgrade the system, or use the container image: ${error.message}`;
    }
    throw error;
  }
}

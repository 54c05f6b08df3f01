/**
 * Declares the part of the `lmdb` package that Quorate uses. The package's own types do not compile as an ES module,
 * and omit some calls that we need. Only synchronous writes are declared, because the asynchronous writes would bring
 * their own threads, queues and promise rejections.
 */
import { requireLmdb } from "./node-lmdb-package.ts";

/** A read transaction that stays open until `done`. */
export type Transaction = {
  /** Releases the transaction. */
  readonly done: () => void;
};

export type LmdbTable = {
  readonly get: (key: Uint8Array, options?: { readonly transaction: Transaction }) => Uint8Array | undefined;
  /** Returns the stored bytes without decoding them, in a buffer that the next read of any table overwrites. */
  readonly getBinaryFast: LmdbTable["get"];
  readonly getRange: (options: RangeOptions) => Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;
  readonly getKeys: (options: RangeOptions) => Iterable<Uint8Array>;
  /** Call it inside `transactionSync`. Returns false if `append` is set and the key is not above the last key. */
  readonly putSync: (key: Uint8Array, value: Uint8Array, options?: { readonly append: boolean }) => boolean;
  readonly doesExist: (key: Uint8Array) => boolean;
  /** False if there was no such row. */
  readonly removeSync: (key: Uint8Array) => boolean;
  readonly getStats: () => LmdbStats;
};

type RangeOptions = {
  readonly start?: Uint8Array;
  /** An explicit undefined means that the range has no end. */
  readonly end?: Uint8Array | undefined;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly transaction?: Transaction;
};

export type LmdbRoot = LmdbTable & {
  /** Returns undefined if the table does not exist and `create` is false. */
  readonly openDB: (options: TableOptions) => LmdbTable | undefined;
  /** Runs `action` in one transaction, which is durable when the call returns. Throws if any part fails. */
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
 * Marks a value as raw bytes. Use it only for `putSync` on the root database. Without it, `lmdb` checks the value with
 * `instanceof`, which fails when a test runner runs the code in a separate VM context.
 */
export const asBinary: LmdbModule["asBinary"] = lmdb.asBinary;

/**
 * Loads `lmdb`. If the system's libraries are too old, the dynamic loader's error names only one missing symbol
 * version. This function adds the full system requirements to that error.
 */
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

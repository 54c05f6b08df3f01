/**
 * The interfaces through which pure code does I/O. The server implements them on Node, the simulator and the tests in
 * memory, and the same core runs on all of them.
 */

/** Where log lines go. A line is one finished sentence; levels are etcd's. */
export interface Logger {
  debug(line: string): void;
  info(line: string): void;
  warn(line: string): void;
  error(line: string): void;
}

/** A logger that discards everything. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** A source of random whole numbers; deterministic in tests and in the simulator. */
export interface Random {
  /** A whole number in [0, bound). */
  below(bound: number): number;
}

/** Cancels a timer; does nothing if it has fired. */
export type Cancel = () => void;

/** Timers on the host's clock. They do not keep a process alive. */
export interface Timers {
  /** Calls `wake` once, after the given milliseconds. */
  after(ms: number, wake: () => void): Cancel;
  /** Calls `wake` repeatedly, at least the given milliseconds apart. */
  every(ms: number, wake: () => void): Cancel;
  /** Calls `wake` once, in the next turn of the event loop. */
  nextTurn(wake: () => void): Cancel;
}

/** What a trace point reports besides its name. All fields are optional, so each point builds only a small record. */
export type TraceFields = {
  readonly term?: number;
  readonly index?: number;
  readonly to?: bigint;
  readonly note?: string;
};

/**
 * Trace points on the path of a write (docs/guides/walkthrough.md). Callers check `active` first, so that a point costs
 * one property read if there is no subscriber.
 */
export interface TracePoints {
  readonly active: boolean;
  /** Reports that the step called `name` happened on member `member`. */
  emit(name: string, member: bigint, fields: TraceFields): void;
}

/** Trace points that nobody listens to. */
export const silentTrace: TracePoints = { active: false, emit() {} };

/** How `Disk.open` treats the file: it must exist (`read`, `readwrite`) or must not (`create`). */
export type OpenMode = "read" | "readwrite" | "create";

/**
 * One open file. All calls are synchronous: storage code runs on its own thread, or in the simulator. A failed call
 * throws, and must never be retried: after a failed sync the kernel may have dropped the unsynced pages.
 */
export interface DiskFile {
  readonly path: string;
  /** Reads into `target` from `position`. Returns the number of bytes read, which is short only at the end. */
  read(target: Uint8Array, position: number): number;
  /** Writes all of `bytes` at `position`, or throws. */
  write(bytes: Uint8Array, position: number): void;
  /** Length in bytes. */
  size(): number;
  /** Cuts or extends (with zeros) the file to `size` bytes. */
  truncate(size: number): void;
  /** Makes data and the metadata needed to read it durable (fdatasync). */
  datasync(): void;
  /** Makes data and all metadata durable (fsync). */
  sync(): void;
  close(): void;
}

/**
 * Access to files and directories. The caller joins paths with "/". Creating, renaming or removing a file is durable
 * only after `syncDir` of the file's directory.
 *
 * A failed call throws a `CodedError`. The code is `NotFound` for a missing file, `Exists` for a name that is already
 * taken, and `IoFailed` for any other failure.
 */
export interface Disk {
  open(path: string, mode: OpenMode): DiskFile;
  exists(path: string): boolean;
  /** Names (not paths) in a directory, sorted. */
  list(dir: string): string[];
  /** Creates a directory, and its parents when missing, with mode 0700. */
  makeDir(dir: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** Makes the names in a directory durable. */
  syncDir(dir: string): void;
}

/**
 * The names of etcd's buckets. Database files and hashes of the whole backend use this order. A bucket is an ordered
 * map from byte strings to byte strings, and its rows follow etcd's schema.
 */
export const BUCKETS = [
  "alarm",
  "auth",
  "authRoles",
  "authUsers",
  "cluster",
  "key",
  "lease",
  "members",
  "members_removed",
  "meta",
] as const;

export type BucketName = (typeof BUCKETS)[number];

/**
 * Returns true for the buckets that ordinary client requests write to. A commit of such writes may be deferred. The
 * other buckets change rarely, and are committed promptly because snapshots and tools read them.
 */
export function isDataBucket(bucket: BucketName): boolean {
  return bucket === "key" || bucket === "lease";
}

/** A position in raft's log up to which everything is applied. */
export type AppliedPosition = { readonly index: number; readonly term: number };

/** Reads rows. The returned arrays stay valid while the caller holds them, and must not be modified. */
export interface BackendReader {
  /** The value at `key`, or undefined. Throws if the row is damaged, so a wrong value is never returned. */
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined;
  /**
   * Calls `visit` for each row with from <= key < to, in byte order, until it returns false. No row may be changed
   * meanwhile.
   * @param to undefined for no upper end.
   * @param borrows saves a copy of each value. `visit` must then neither keep the value nor read any backend.
   */
  range(
    bucket: BucketName,
    from: Uint8Array,
    to: Uint8Array | undefined,
    visit: (key: Uint8Array, value: Uint8Array) => boolean,
    borrows?: boolean,
  ): void;
}

/**
 * Scans a bucket in key order. Each call visits up to `limit` further rows, and returns true once the bucket has ended.
 */
export type RowScan = (limit: number, visit: (key: Uint8Array, value: Uint8Array) => void) => boolean;

/** The rows of one finished commit, unaffected by later ones. Used for streaming; must be closed. */
export interface BackendSnapshot extends BackendReader {
  readonly applied: AppliedPosition;
  close(): void;
}

/** A request to copy many rows into one buffer. */
export type RowCopy = {
  readonly bucket: BucketName;
  /** The keys of the rows, one after the other. All have the same length. */
  readonly keys: Uint8Array;
  /** For each row, its offset in the buffer and its length. */
  readonly spans: Uint32Array;
  readonly byteLength: number;
};

export type CopiedRows = {
  readonly bytes: Uint8Array;
  /** For each row, 1 if it was copied. The caller reads the others itself. */
  readonly isCopied: Uint8Array;
};

/**
 * The interface through which the state machine stores its rows. Changes are buffered, and reads see them at once. No
 * call blocks. Nothing is durable before the next commit; after a crash, the WAL restores what was lost.
 */
export interface Backend extends BackendReader {
  /** Like `get`, but saves a copy. The value is valid only until the next call of any backend on this thread. */
  borrow?(bucket: BucketName, key: Uint8Array): Uint8Array | undefined;
  /**
   * Copies committed rows on another thread. Returns false if that is not possible now. Otherwise `done` is called in a
   * later turn, with undefined if the thread has failed.
   */
  copyRows?(request: RowCopy, done: (copied: CopiedRows | undefined) => void): boolean;
  /** Buffers a copy of a row, so the caller may reuse both arrays. */
  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void;
  /** Buffers the removal of a row, which need not exist. Keeps no reference to `key`. */
  delete(bucket: BucketName, key: Uint8Array): void;
}

/** A `Backend` with control over its commits. The member uses it to decide when buffered changes are written. */
export interface HostBackend extends Backend {
  /** The number of uncommitted changes. They are committed when they are many (etcd: 10,000) or old (etcd: 100 ms). */
  readonly bufferedChanges: number;
  /** The size of those changes, if the backend tracks it. */
  readonly bufferedBytes?: number;
  /**
   * True if the next commit must not be deferred. It becomes true when `requestCommit` is called, or when a bucket
   * other than `key` and `lease` changes.
   */
  readonly isCommitRequested: boolean;
  /** Asks for uncommitted changes to be committed within the batch interval, even if they are few. */
  requestCommit(): void;
  /** True from a call of `expediteCommit` until the next commit starts. */
  readonly isCommitUrgent: boolean;
  /** Asks for the next commit to start without waiting for the batch interval, because a caller is waiting for it. */
  expediteCommit(): void;
  /** Called when an urgent commit can start: at `expediteCommit`, or else when the running commit finishes. */
  onCommitUrgent: (() => void) | undefined;
  /** The applied position of the last finished commit. */
  readonly committed: AppliedPosition;
  /**
   * Starts writing the buffered changes in one transaction. Reads continue to see those changes meanwhile. A failed
   * commit is never retried: the process exits, and the state is rebuilt from the log.
   * @param applied the last log entry that the changes include. It is stored in the same transaction.
   * @returns false if no commit was started, because the previous commit is still running.
   */
  startCommit(applied: AppliedPosition): boolean;
  /** The rows of the last finished commit. */
  snapshot(): BackendSnapshot;
}

/** The longest delay that `setTimeout` supports, about 25 days. A longer timer would fire at once. */
export const MAX_TIMER_MS = 0x7fff_ffff;

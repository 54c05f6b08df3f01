/**
 * The interface to a backup's files, in a folder or under a prefix of a bucket. Errors have the codes of system errors,
 * such as `ENOENT` for a missing file.
 */

export type Chunks = AsyncIterable<Uint8Array>;

export interface Store {
  readonly kind: "folder" | "bucket";
  /** The path or URL. */
  readonly location: string;
  pathOf(name: string): string;
  /** Returns the store for a subfolder, which need not exist. */
  child(name: string): Store;
  /** Maps the names of files and folders to their sizes. A size may be 0 unless `needsSize` accepts the name. */
  list(needsSize?: (name: string) => boolean): Promise<Map<string, number>>;
  read(name: string, from?: number): AsyncGenerator<Uint8Array, void>;
  /** Writes a file atomically: it appears only when it is complete and durable. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  /** Like `write`, but streams the data. `bytes` is an estimate of its size. */
  writeLarge(name: string, chunks: Chunks, bytes: number): Promise<void>;
  /** Removes a file. A missing file is not an error. */
  remove(name: string): Promise<void>;
  /** Removes the leftovers of interrupted writes. Only the holder of the writer's lock may call it. */
  removeUnfinished(): Promise<void>;
}

/** `close` also aborts the requests in progress, including those of child stores. */
export type OpenStore = Store & { close(): void };

/** The `code` of an error that repeating will not fix: no credentials, no rights, or no such bucket. */
export const REFUSED = "EACCES";

/** A place for files: a folder, or a prefix of a bucket. Its errors are the system's; a missing file is `ENOENT`. */

export type Chunks = AsyncIterable<Uint8Array>;

export interface Store {
  readonly kind: "folder" | "bucket";
  /** The path or URL. */
  readonly location: string;
  pathOf(name: string): string;
  /** The folder of that name. It need not exist. */
  child(name: string): Store;
  /** The names of files and folders, with the sizes of at least those that `needsSize` accepts. */
  list(needsSize?: (name: string) => boolean): Promise<Map<string, number>>;
  read(name: string, from?: number): AsyncGenerator<Uint8Array, void>;
  /** The file appears only when it is complete and durable. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  /** Like `write`, for about `bytes` bytes. */
  writeLarge(name: string, chunks: Chunks, bytes: number): Promise<void>;
  /** It need not exist. */
  remove(name: string): Promise<void>;
  /** Removes what an interrupted write has left. Only the one writer may call it. */
  removeUnfinished(): Promise<void>;
}

/** Also ends the requests that are under way, in all its folders. */
export type OpenStore = Store & { close(): void };

/** The `code` of an error that repeating will not fix: no credentials, no rights, or no such bucket. */
export const REFUSED = "EACCES";

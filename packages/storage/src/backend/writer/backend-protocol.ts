/** The messages between the backend's writer thread and its owner. Plain data, cloned or transferred. */
import type { StorageErrorCode } from "../../errors.ts";
import type { Chunk } from "../buffer/change-log.ts";
import type { ImageJobInit } from "../export/image-protocol.ts";

/** Reading or copying a file of this size takes about as long as starting a thread. */
const SMALL_FILE_BYTES = 8 * 1024 * 1024;

/** Whether a job that reads a whole file of this size may run on an existing thread. */
export function isSmallFile(sizeBytes: number): boolean {
  return sizeBytes <= SMALL_FILE_BYTES;
}

/** The work that a backend's thread can do. Each task has a message port of its own. */
export type BackendTask =
  | { readonly kind: "writer"; readonly init: BackendWriterInit }
  | { readonly kind: "image"; readonly init: ImageJobInit };

export type CopySource = {
  readonly file: string;
  readonly sizeInUseBytes: number;
  /** True if the copy is made on the thread that writes to `file`. */
  readonly sharesThread: boolean;
};

export type BackendWriterInit = {
  readonly file: string;
  readonly mapSizeBytes: number;
  /**
   * For defragmentation: the backend whose rows the writer first copies into `file`. The writer replies "opened" once
   * all rows are copied.
   */
  readonly copyOf?: CopySource;
  /** The data is thrown away with the process. The writer runs on its owner's thread, and does not sync commits. */
  readonly isDisposable?: boolean | undefined;
  /** The writer runs on its owner's thread, and syncs there. */
  readonly isInline?: boolean | undefined;
};

/** The file's statistics after a commit. */
export type BackendStats = {
  /** The size of all allocated pages, including free pages. etcd calls this the size of the database. */
  readonly sizeBytes: number;
  /** The size of the pages that hold rows. The other pages are free, and are reused before the file grows. */
  readonly sizeInUseBytes: number;
  /**
   * The size to which the file may grow, including the pages that open snapshots retain. This limit is derived from the
   * quota, and rises if the data exceeds the quota.
   */
  readonly mapSizeBytes: number;
};

export type BackendRequest =
  /**
   * Write these changes in one transaction, and reply "committed". During a defragmentation, the writer may still be
   * copying the original backend. In that case it replies "followed", and adds the changes to the copy before it
   * replies "opened".
   */
  | { readonly kind: "commit"; readonly chunks: Chunk[] }
  /** The file has been renamed. */
  | { readonly kind: "renamed"; readonly file: string }
  /**
   * Between commits, verify the part of the file that was not checked when it was opened. After each step, pause for
   * `restFactor` times the step's duration.
   */
  | { readonly kind: "verify"; readonly restFactor: number }
  | { readonly kind: "close" };

export type BackendReply =
  | { readonly kind: "opened"; readonly stats: BackendStats; readonly isVerified: boolean }
  | { readonly kind: "verified" }
  /** The commit is durable, and visible to readers. The chunks are returned for reuse. */
  | { readonly kind: "committed"; readonly chunks: Chunk[]; readonly stats: BackendStats; readonly seconds: number }
  | { readonly kind: "followed"; readonly chunks: Chunk[] }
  | { readonly kind: "closed" }
  | { readonly kind: "failed"; readonly code: StorageErrorCode; readonly message: string };

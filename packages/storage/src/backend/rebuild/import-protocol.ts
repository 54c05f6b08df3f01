/** The input and the replies of the thread that imports an image. */
import type { AppliedPosition, BucketName } from "@quorate/base";
import type { StorageErrorCode } from "../../errors.ts";

/** A row to write after the image's rows are imported. If `value` is undefined, the key is removed instead. */
export type ImportRow = {
  readonly bucket: BucketName;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
};

export type ImportOptions = {
  /** The path of the bbolt file, which has no trailing SHA-256. The import does not modify it. */
  readonly image: string;
  /** The backend's file, which must not be open. An existing file is replaced once the new one is complete. */
  readonly file: string;
  /** The same value as `LmdbBackendOptions.mapSizeBytes`. */
  readonly mapSizeBytes: number;
  /** Additional rows to set or remove. */
  readonly rows?: readonly ImportRow[];
  /** Buckets that are not imported. Their rows are still validated. */
  readonly without?: readonly BucketName[];
  /** Refuses malformed rows of bucket `key`. A snapshot from the leader is not refused, as no other would come. */
  readonly checksKeyRows?: boolean | undefined;
  /** The import and its syncs block the calling thread. This is for commands that have nothing else to do. */
  readonly isInline?: boolean | undefined;
};

/** The progress of an import. Free pages are never read, so `readBytes` may never reach `totalBytes`. */
export type ImportProgress = { readonly readBytes: number; readonly totalBytes: number };

export type Imported = {
  /** The index and term of the last log entry in the image. The index is 0 if the image stores none. */
  readonly applied: AppliedPosition;
  /** The number of rows that were imported. */
  readonly rows: number;
  /** The last key of bucket `key`, which is the newest change; undefined where there is none. */
  readonly lastKey: Uint8Array | undefined;
  readonly sizeBytes: number;
};

export type ImportReply =
  | { readonly kind: "progress"; readonly progress: ImportProgress }
  | { readonly kind: "imported"; readonly imported: Imported }
  | { readonly kind: "failed"; readonly code: StorageErrorCode; readonly message: string };

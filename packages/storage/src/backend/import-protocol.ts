/** The input and the replies of the thread that imports an image. */
import type { AppliedPosition, BucketName } from "@quorate/base";
import type { StorageErrorCode } from "../errors.ts";

/** A row that overrides the image's; without a value it is removed. */
export type ImportRow = {
  readonly bucket: BucketName;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
};

export type ImportOptions = {
  /** Path of the bbolt image, without a digest. It stays as it is. */
  readonly image: string;
  /** The backend's file, which must not be open. An existing file is replaced once the new one is complete. */
  readonly file: string;
  /** The same value as `LmdbBackendOptions.mapSizeBytes`. */
  readonly mapSizeBytes: number;
  /** Additional rows to set or remove. */
  readonly rows?: readonly ImportRow[];
  /** Buckets that are not imported. Their rows are still validated. */
  readonly without?: readonly BucketName[];
};

/** The progress of an import. Free pages are never read, so `readBytes` may never reach `totalBytes`. */
export type ImportProgress = { readonly readBytes: number; readonly totalBytes: number };

export type Imported = {
  /** The image's applied position; index 0 if it has none. */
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

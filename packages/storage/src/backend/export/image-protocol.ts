/** The messages between the thread that reads a whole backend and its owner. Plain data. */
import type { AppliedPosition } from "@quorate/base";
import type { StorageErrorCode } from "../../errors.ts";

export type ImageJobInit = {
  readonly file: string;
  /** Undefined if the backend is closed, or if the owner holds a read transaction. The job then does not use LMDB. */
  readonly mapSizeBytes: number | undefined;
  /** Whether to produce an image, or only etcd's hash of the rows. */
  readonly work: "image" | "hash";
  /** Nobody waits for the result, so the thread yields the CPU to all others. */
  readonly isBackground?: boolean;
};

export type ImageFormat = "bbolt" | "native";

export type ImageRequest =
  | { readonly kind: "start"; readonly format: ImageFormat }
  /** One more chunk is wanted. */
  | { readonly kind: "pull" }
  | { readonly kind: "stop" };

export type ImageReply =
  /** The thread has opened a read transaction. Later commits do not affect the image or the hash. */
  | { readonly kind: "pinned"; readonly applied: AppliedPosition; readonly confState: Uint8Array | undefined }
  | { readonly kind: "planned"; readonly byteLength: number }
  | { readonly kind: "chunk"; readonly bytes: Uint8Array<ArrayBuffer> }
  /** The image is complete. */
  | { readonly kind: "end" }
  | { readonly kind: "hash"; readonly hash: number }
  | { readonly kind: "failed"; readonly code: StorageErrorCode; readonly message: string };

/** A backend commit that is pinned (kept readable) until the sender knows which format the receiver accepts. */
export type PinnedImage = {
  readonly applied: AppliedPosition;
  /** The name of the native (LMDB) format. A receiver must support it to be sent a native image. */
  readonly nativeFormat: string;
  /**
   * Starts encoding the image. Call it at most once.
   * @throws StorageError
   */
  readonly encode: (format: ImageFormat) => Promise<ImageExport>;
  readonly close: () => Promise<void>;
};

/** An image (a full copy of the backend) that is being sent. All chunks come from the same commit. */
export type ImageExport = {
  /** The last log entry whose changes are in the image. */
  readonly applied: AppliedPosition;
  /** The image's `confState` row from bucket `meta`, which lists the members as of `applied`. */
  readonly confState: Uint8Array | undefined;
  /** The total size of all chunks. */
  readonly byteLength: number;
  /**
   * The bytes of the image. They can be iterated only once, and ending the iteration closes the image. A chunk has up
   * to 256 KiB in bbolt format and 1 MiB in native (LMDB) format, unless a single value is larger.
   * @throws StorageError during the iteration
   */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Releases the commit that is being read. Required if the chunks are not iterated; harmless otherwise. */
  readonly close: () => Promise<void>;
};

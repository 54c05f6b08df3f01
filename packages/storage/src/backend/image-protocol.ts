/** The messages between the thread that reads a whole backend and its owner. Plain data. */
import type { AppliedPosition } from "@quorate/base";
import type { StorageErrorCode } from "../errors.ts";

export type ImageJobInit = {
  readonly file: string;
  /** Undefined: the file is closed, and nothing is written next to it. */
  readonly mapSizeBytes: number | undefined;
  /** An image, or only etcd's hash over the rows. */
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
  /** The view is taken: later commits do not change what comes. */
  | { readonly kind: "pinned"; readonly applied: AppliedPosition; readonly confState: Uint8Array | undefined }
  | { readonly kind: "planned"; readonly byteLength: number }
  | { readonly kind: "chunk"; readonly bytes: Uint8Array<ArrayBuffer> }
  /** The image is complete. */
  | { readonly kind: "end" }
  | { readonly kind: "hash"; readonly hash: number }
  | { readonly kind: "failed"; readonly code: StorageErrorCode; readonly message: string };

/** One commit, pinned until the receiver's format is known. */
export type PinnedImage = {
  readonly applied: AppliedPosition;
  /** What a receiver must accept to be sent the native image. */
  readonly nativeFormat: string;
  /** At most once. @throws StorageError */
  readonly encode: (format: ImageFormat) => Promise<ImageExport>;
  readonly close: () => Promise<void>;
};

/** An image being sent. All chunks come from one view of the backend. */
export type ImageExport = {
  /** The last entry whose changes are in it. */
  readonly applied: AppliedPosition;
  /** The row `confState` of bucket `meta` in it: the members at `applied`. */
  readonly confState: Uint8Array | undefined;
  /** Bytes of all chunks, known before the first. */
  readonly byteLength: number;
  /**
   * Iterable once; ending the iteration closes the image. Chunks are up to 256 KiB (native: 1 MiB) unless a value is
   * larger. @throws StorageError during the iteration
   */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Releases the view. Required if the chunks are not iterated; harmless otherwise. */
  readonly close: () => Promise<void>;
};

/** The messages between the storage thread and its owner. Plain data, cloned or transferred. */
import type { EntryBatch } from "@quorate/proto";
import type { DataDir } from "./data-dir.ts";
import type { StorageErrorCode } from "./errors.ts";
import type { Restored } from "./member-storage.ts";
import type { WalBatch } from "./wal/batch.ts";
import type { WalStats } from "./wal/wal.ts";

/** How the thread is started. */
export type StorageThreadInit = {
  readonly dir: DataDir;
  readonly metadata: Uint8Array;
  readonly segmentSizeBytes: number;
  readonly keepSegments: number;
  readonly keepSnapshots: number;
  readonly waitsForRoom: boolean;
  readonly snapshotBefore: number | undefined;
  readonly hasBackend: boolean;
  /** The thread only replies with what the storage holds, and then ends. */
  readonly isReadOnly: boolean;
  /**
   * Element 0 counts the posted requests, and the storage thread sleeps until it changes. Element 1 is set to 1 when
   * writes must stop waiting for disk space.
   */
  readonly signal: Int32Array<SharedArrayBuffer>;
  /** Shared memory through which short appends are passed without a message. See `AppendSlot`. */
  readonly slot: SharedArrayBuffer;
};

export type StorageRequest =
  | { readonly id: number; readonly kind: "append"; readonly batch: WalBatch }
  /** `snapshot` is a raftpb.Snapshot that is encoded without its data. `data` is passed separately, to avoid a copy. */
  | {
      readonly id: number;
      readonly kind: "saveSnapshot";
      readonly snapshot: Uint8Array;
      readonly data: Uint8Array | undefined;
    }
  | { readonly id: number; readonly kind: "read"; readonly lo: number; readonly hi: number }
  | { readonly id: number; readonly kind: "release"; readonly index: number; readonly keepsSpares?: boolean }
  | { readonly id: number; readonly kind: "close" };

/** The seconds spent writing and syncing. A field is undefined if there was no write, or no sync. */
export type DiskTimes = { readonly write: number | undefined; readonly sync: number | undefined };

/**
 * Reports that all requests up to `id` are done, except unfinished snapshots. This reply follows every write, so it
 * must be cheap. An array is faster to pass between threads than an object.
 */
export type DoneReply = [
  id: number,
  writeSeconds: number | undefined,
  syncSeconds: number | undefined,
  fsyncs: number,
  bytes: number,
  entries: number,
  saves: number,
];

/** The result of a read. It is sent before the `DoneReply` that covers the same request. */
export type ReadReply = { readonly kind: "read"; readonly id: number; readonly batch: EntryBatch | undefined };

export type StorageReply =
  | ReadReply
  | { readonly kind: "opened"; readonly restored: Restored }
  | DoneReply
  /** The snapshot of this request is durable. */
  | { readonly kind: "snapshotSaved"; readonly id: number; readonly stats: WalStats; readonly seconds: number }
  | { readonly kind: "failed"; readonly message: string; readonly code: StorageErrorCode; readonly path: string }
  | { readonly kind: "log"; readonly level: "debug" | "info" | "warn" | "error"; readonly line: string };

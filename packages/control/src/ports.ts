/** What the decisions of this package need from the process around them. The server and the simulator each provide it. */
import type { Random, Timers } from "@quorate/base";

type LogLine = (line: string, fields: Readonly<Record<string, string | number>>) => void;

export type Runtime = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly timers: Pick<Timers, "every">;
  readonly random: Random;
  readonly logger: { readonly info: LogLine; readonly warn: LogLine; readonly error: LogLine };
};

export type Peer = { readonly id: bigint; readonly isLearner: boolean };

export type PeerResponse = { readonly status: number; readonly body: Uint8Array };

export type ClusterPort = {
  /** The other members, as far as this member has applied the log. */
  readonly peers: () => readonly Peer[];
  readonly appliedIndex: () => number;
  /** Calls back with true once everything that was committed before the call is applied here, or with false. */
  readonly catchUp: (done: (isCurrent: boolean) => void) => void;
  /** Requests `STATUS_PATH` from a peer. Calls back exactly once, with undefined if there is no response. */
  readonly requestStatus: (id: bigint, done: (response: PeerResponse | undefined) => void) => void;
};

export type BackendSize = { readonly sizeBytes: number; readonly sizeInUseBytes: number };

export type BackendPort = {
  readonly size: () => BackendSize;
  readonly isCompacting: () => boolean;
  /** Bytes that can be written before the disk counts as low. */
  readonly spareDiskBytes: () => number;
  readonly defragment: (done: () => void, failed: (error: unknown) => void) => void;
};

/** The JavaScript heap, and all anonymous memory of the process. */
export const MEMORY_KINDS = ["heap", "process"] as const;
export type MemoryKind = (typeof MEMORY_KINDS)[number];

export type MemoryUsage = {
  /** Includes uncollected garbage. */
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** The estimated part of `usedBytes` that keys, revisions and leases take. */
  readonly dataBytes: number;
  /**
   * The part of `dataBytes` that cannot be freed without another write. A compaction keeps the tombstones of its own revision, so if that
   * is the current revision, no compaction can remove them yet.
   */
  readonly pinnedBytes?: number;
};

export type MemorySample = Readonly<Record<MemoryKind, MemoryUsage>>;

export type MemoryPort = {
  readonly sample: () => MemorySample;
  /** Runs a full collection, which pauses the member. */
  readonly collectGarbage: () => void;
};

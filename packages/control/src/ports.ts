/**
 * What the decisions of this package need from the process around them. The server and the simulator each provide it.
 */
import type { Random, Timers } from "@quorate/base";

export type LogFields = { readonly [name: string]: string | number | undefined | readonly string[] | LogFields };

export type Log = Readonly<Record<"debug" | "info" | "warn" | "error", (line: string, fields?: LogFields) => void>>;

export type Runtime = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly timers: Pick<Timers, "every">;
  readonly random: Random;
  readonly logger: Log;
};

export type Peer = { readonly id: bigint; readonly isLearner: boolean };

export type PeerResponse = { readonly status: number; readonly body: Uint8Array };

/** The names of the headers are in lower case. */
export type PeerReply = PeerResponse & { readonly headers: Readonly<Record<string, unknown>> };

/** Sends a request to a peer URL. Calls back exactly once, with undefined if there is no response in time. */
export type PeerGet = (
  request: {
    /** Default: GET. */
    readonly method?: "GET" | "POST";
    readonly url: string;
    readonly path: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: Uint8Array;
    /** Give `connectMs` and `timeoutMs` as for a nearby peer. peer-distances.ts extends them for distant peers. */
    readonly connectMs: number;
    readonly timeoutMs: number;
  },
  done: (reply: PeerReply | undefined) => void,
) => void;

export type ClusterPort = {
  /** Returns the other members, according to the entries that this member has applied. */
  readonly peers: () => readonly Peer[];
  readonly appliedIndex: () => number;
  /**
   * Calls back with true once this member has applied all entries committed before the call, or with false on failure.
   */
  readonly catchUp: (done: (isCurrent: boolean) => void) => void;
  /** Requests `STATUS_PATH` from a peer. Calls back exactly once, with undefined if there is no response. */
  readonly requestStatus: (id: bigint, done: (response: PeerResponse | undefined) => void) => void;
};

export type BackendSize = { readonly sizeBytes: number; readonly sizeInUseBytes: number };

export type BackendPort = {
  readonly size: () => BackendSize;
  readonly isCompacting: () => boolean;
  /** Whether writes are refused until the file shrinks. */
  readonly needsSpace?: () => boolean;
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
   * The part of `dataBytes` that cannot be freed without another write. A compaction keeps the tombstones of its own
   * revision, so if that is the current revision, no compaction can remove them yet.
   */
  readonly pinnedBytes?: number;
};

export type MemorySample = Readonly<Record<MemoryKind, MemoryUsage>>;

export type MemoryPort = {
  readonly sample: () => MemorySample;
  /** Runs a full collection, which pauses the member. */
  readonly collectGarbage: () => void;
};

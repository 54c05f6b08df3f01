/** The transport's options with their defaults, and its interfaces to raft, the snapshot store and the timers. */
import type { Logger, Timers, TracePoints } from "@quorate/base";
import type { Message } from "@quorate/proto";
import type { RafthttpError } from "./errors.ts";
import type { Identity } from "./headers.ts";
import type { Dialer } from "./node-request.ts";
import type { TlsOptions } from "./tls-options.ts";

/** What the transport needs of the raft node. etcd's Raft interface. */
export type Raft = {
  /** Takes a message from a peer. Throws to refuse it. Must not block. */
  readonly process: (message: Message) => void;
  readonly isIdRemoved: (id: bigint) => boolean;
  readonly reportUnreachable: (id: bigint) => void;
  /** Called when all of a peer's URLs refuse connections. It is not called again until the peer has been reached. */
  readonly reportDown?: (id: bigint) => void;
  readonly reportSnapshot: (id: bigint, status: "finish" | "failure") => void;
};

/** Stores the database bytes that follow the MsgSnap in a snapshot request. */
export type SnapshotSink = {
  readonly write: (chunk: Uint8Array) => Promise<void>;
  /** Makes the received database durable under its final file name. */
  readonly commit: () => Promise<void>;
  readonly abort: () => Promise<void>;
};

/** Stores received snapshots. `openSink` starts storing the database of the snapshot at the raft index `index`. */
export type SnapshotStore = {
  readonly openSink: (index: number) => Promise<SnapshotSink>;
  /**
   * Returns the store for a snapshot format other than etcd's. Returns undefined if this member does not accept the
   * format.
   */
  readonly forFormat?: (format: string) => SnapshotStore | undefined;
};

/** Every bound and interval of the transport, with etcd's values as defaults. */
export type Limits = {
  /** Limit on the messages queued for one stream. */
  readonly streamQueue: number;
  /** Limit on the messages received from one peer and not yet processed; proposals have a queue of their own. */
  readonly receiveQueue: number;
  readonly pipelineQueue: number;
  readonly pipelineWorkers: number;
  /** A stream is flushed once `flushMessages` messages or `flushBytes` bytes have been encoded. */
  readonly flushMessages: number;
  readonly flushBytes: number;
  /** A connection that is silent for this long is closed. */
  readonly readTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly linkHeartbeatMs: number;
  /** The minimum time between two dials of one stream. */
  readonly redialMs: number;
  readonly dialTimeoutMs: number;
  readonly probeMs: number;
  /** TCP probes a pooled connection after it has been unused for this long. */
  readonly keepAliveMs: number;
  /** Limit on the size of a message, whether it arrives on a stream or by POST. */
  readonly maxMessageBytes: number;
  /** Limit on the size of the MsgSnap at the start of a snapshot request. The default is the same as in etcd 3.6. */
  readonly maxSnapshotMessageBytes: number;
};

export const DEFAULT_LIMITS: Limits = {
  streamQueue: 4_096,
  receiveQueue: 4_096,
  pipelineQueue: 64,
  pipelineWorkers: 4,
  flushMessages: 2_048,
  flushBytes: 1024 * 1024,
  readTimeoutMs: 5_000,
  writeTimeoutMs: 5_000,
  linkHeartbeatMs: 5_000 / 3,
  redialMs: 100,
  dialTimeoutMs: 2_000,
  probeMs: 4_000,
  keepAliveMs: 1_000,
  maxMessageBytes: 512 * 1024 * 1024,
  maxSnapshotMessageBytes: 64 * 1024 * 1024,
};

export type TransportOptions = {
  readonly identity: Identity;
  readonly tls?: TlsOptions;
  readonly limits?: Partial<Limits>;
};

/**
 * Receives timings for metrics, in seconds. Counters are in PeerStats. An observer must not throw or affect behaviour.
 */
export interface PeerObserver {
  roundTrip(peer: bigint, seconds: number): void;
  /** Each call is followed by one call of `snapshotEnded`. */
  snapshotStarted(peer: bigint, direction: "send" | "receive"): void;
  snapshotEnded(peer: bigint, direction: "send" | "receive", isWhole: boolean, seconds: number): void;
}

export const silentObserver: PeerObserver = { roundTrip() {}, snapshotStarted() {}, snapshotEnded() {} };

export type TransportDeps = {
  /** Dials peers. If you pass a dialer, you must close it. By default the transport creates and closes its own. */
  readonly dialer?: Dialer;
  readonly raft: Raft;
  /** Stores the databases that arrive with snapshots. If it is not set, a snapshot with a database is refused. */
  readonly snapshots?: SnapshotStore;
  readonly logger: Logger;
  /** Writes a member's id in logs and errors. Default: in hexadecimal, as etcd does. It never affects what is sent. */
  readonly formatId?: (id: bigint) => string;
  readonly trace?: TracePoints;
  readonly observer?: PeerObserver;
  /** Runs the probes and the heartbeats of the streams. By default each has a timer of its own. */
  readonly timers?: Pick<Timers, "every">;
  /** Called whenever a peer becomes connected. */
  readonly onActive?: (() => void) | undefined;
  /** Called when a peer reports that this member was removed from the cluster. The application decides how to stop. */
  readonly onRemoved: (error: RafthttpError) => void;
};

/** The counters of one peer and its last error, which may be read at any time. */
export type PeerStats = {
  sentMessages: number;
  sentBytes: number;
  receivedMessages: number;
  receivedBytes: number;
  /**
   * The bytes received as parts of snapshots or of unfinished messages. On a slow link, this counter shows progress
   * before a whole message has arrived.
   */
  partialBytes: number;
  /** Why the last dial of a stream has failed. It is undefined if that dial succeeded. */
  dialError?: string | undefined;
  dropped: number;
  /** The number of failed dials, streams and POSTs. It is the sum of `sendFailures` and `receiveFailures`. */
  failures: number;
  sendFailures: number;
  receiveFailures: number;
  /** How often an active peer became inactive. */
  disconnects: number;
  /** Last round trip of the prober, in milliseconds. */
  roundTripMs: number;
  /** Whether the last probe has shown that the peer's clock differs from ours. */
  hasClockDrift?: boolean;
};

export function newPeerStats(): PeerStats {
  return {
    sentMessages: 0,
    sentBytes: 0,
    receivedMessages: 0,
    receivedBytes: 0,
    partialBytes: 0,
    dropped: 0,
    failures: 0,
    sendFailures: 0,
    receiveFailures: 0,
    disconnects: 0,
    roundTripMs: 0,
  };
}

/**
 * The server's metrics: groups of plain numbers and histograms that the code updates directly
 * (`metrics.mvcc.putTotal++`). render.ts turns them into text. Values that exist elsewhere, such as an index or a size,
 * are not kept here but read at each scrape (sources.ts).
 */
import type { InternalRaftRequestBody } from "@quorate/proto";
import { exponentialBounds, GrpcMetrics, Histogram } from "@quorate/telemetry";
import { CheckCounter, LabelledCounter, OperationTimes } from "./labelled.ts";

/** The limit on distinct client versions, which are untrusted input. */
const MAX_CLIENT_VERSIONS = 32;
/** The limit on distinct reasons for a failed promotion, which are our own error messages. */
const MAX_PROMOTE_REASONS = 16;

/** etcd's usual buckets: 1 ms to 8 s. */
const MILLISECONDS_AND_UP = exponentialBounds(0.001, 2, 14);
/** Operations: 0.1 ms to 52 s. */
const OPERATION_BOUNDS = exponentialBounds(0.0001, 2, 20);
const ROUND_TRIP_BOUNDS = exponentialBounds(0.0001, 2, 16);
const TRANSFER_BOUNDS = exponentialBounds(0.1, 2, 10);

/** Maps each operation's name in etcd's metric labels to its index in `OperationTimes`. */
export const Operation = {
  Range: 0,
  Put: 1,
  DeleteRange: 2,
  Txn: 3,
  Compaction: 4,
  LeaseGrant: 5,
  LeaseRevoke: 6,
  LeaseCheckpoint: 7,
  Alarm: 8,
  Authenticate: 9,
  AuthEnable: 10,
  AuthDisable: 11,
  AuthStatus: 12,
  AuthUserAdd: 13,
  AuthUserDelete: 14,
  AuthUserChangePassword: 15,
  AuthUserGrantRole: 16,
  AuthUserGet: 17,
  AuthUserRevokeRole: 18,
  AuthUserList: 19,
  AuthRoleAdd: 20,
  AuthRoleDelete: 21,
  AuthRoleGrantPermission: 22,
  AuthRoleGet: 23,
  AuthRoleRevokePermission: 24,
  AuthRoleList: 25,
  ClusterVersionSet: 26,
  ClusterMemberAttrSet: 27,
  DowngradeInfoSet: 28,
  ReadonlyTxn: 29,
  DowngradeVersionTest: 30,
} as const;
export type Operation = (typeof Operation)[keyof typeof Operation];

const OPERATIONS = Object.keys(Operation);

export type RequestKind = InternalRaftRequestBody["kind"];

const BY_KIND: ReadonlyMap<string, Operation> = new Map(
  Object.entries(Operation).map(([name, operation]) => [name.charAt(0).toLowerCase() + name.slice(1), operation]),
);

/** Maps the kind of a raft request to its operation. A kind without an operation is a compile error. */
export function operationOf(kind: Uncapitalize<keyof typeof Operation>): Operation {
  return kind === "put" ? Operation.Put : BY_KIND.get(kind)!;
}

class ServerMetrics {
  tracingSpansDroppedTotal = 0;
  leaderChangesSeenTotal = 0;
  heartbeatSendFailuresTotal = 0;
  proposalsFailedTotal = 0;
  readIndexesFailedTotal = 0;
  slowReadIndexesTotal = 0;
  slowApplyTotal = 0;
  /** Snapshots from the leader that are being applied. */
  snapshotApplyInProgress = 0;
  learnerPromoteSuccesses = 0;
  readonly learnerPromoteFailures: LabelledCounter = new LabelledCounter(MAX_PROMOTE_REASONS);
  /** Time to apply an entry, by operation. */
  readonly applySeconds: OperationTimes = new OperationTimes(OPERATIONS, OPERATION_BOUNDS);
  /** Time to serve a request, by operation. */
  readonly requestSeconds: OperationTimes = new OperationTimes(OPERATIONS, MILLISECONDS_AND_UP);
  readonly rangeSeconds: OperationTimes = new OperationTimes(["Range"], OPERATION_BOUNDS);
  /** gRPC requests and streams by the version that the client reports, or "unknown". */
  readonly unaryRequests: LabelledCounter = new LabelledCounter(MAX_CLIENT_VERSIONS);
  readonly streamRequests: LabelledCounter = new LabelledCounter(MAX_CLIENT_VERSIONS);
  readonly watchSendLoop: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly watchSendLoopPerEvent: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly watchSendLoopControl: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly watchSendLoopProgress: Histogram = new Histogram(MILLISECONDS_AND_UP);
}

class HealthMetrics {
  /** Responses of /health. */
  successes = 0;
  failures = 0;
  /** Checks of /livez and /readyz. */
  readonly checks: CheckCounter = new CheckCounter();
}

class DiskMetrics {
  walWriteBytesTotal = 0;
  readonly walFsyncSeconds: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly walWriteSeconds: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly backendCommitSeconds: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly backendDefragSeconds: Histogram = new Histogram(exponentialBounds(0.1, 2, 13));
  readonly backendSnapshotSeconds: Histogram = new Histogram(exponentialBounds(0.01, 2, 17));
  defragInflight = 0;
  /** The time to save a raft snapshot file. */
  readonly snapSaveSeconds: Histogram = new Histogram(MILLISECONDS_AND_UP);
  /** The times to sync and to save a backend snapshot that was received from the leader. */
  readonly snapDbFsyncSeconds: Histogram = new Histogram(MILLISECONDS_AND_UP);
  readonly snapDbSaveSeconds: Histogram = new Histogram(TRANSFER_BOUNDS);
}

class MvccMetrics {
  rangeTotal = 0;
  putTotal = 0;
  deleteTotal = 0;
  txnTotal = 0;
  /** The total size of the keys and values of all puts. */
  putSizeBytesTotal = 0;
  eventsTotal = 0;
  readonly hashSeconds: Histogram = new Histogram(exponentialBounds(0.01, 2, 15));
  readonly hashRevSeconds: Histogram = new Histogram(exponentialBounds(0.01, 2, 15));
  compactedKeysTotal = 0;
  /** When the last compaction ended, in seconds since 1970, or 0 if there has been none. */
  lastCompactionSeconds = 0;
  readonly indexCompactionPauseMs: Histogram = new Histogram(exponentialBounds(0.5, 2, 14));
  readonly compactionPauseMs: Histogram = new Histogram(exponentialBounds(1, 2, 13));
  readonly compactionTotalMs: Histogram = new Histogram(exponentialBounds(100, 2, 14));

  /** Runs `slice`, one uninterrupted piece of a compaction, and records its duration. */
  timeCompaction<T>(phase: "rows" | "index", slice: () => T): T {
    const startedMs = performance.now();
    const result = slice();
    (phase === "rows" ? this.compactionPauseMs : this.indexCompactionPauseMs).observe(performance.now() - startedMs);
    return result;
  }
}

class LeaseMetrics {
  grantedTotal = 0;
  revokedTotal = 0;
  renewedTotal = 0;
  expiredTotal = 0;
  /** The TTLs of granted leases, in seconds. */
  readonly ttlSeconds: Histogram = new Histogram(exponentialBounds(1, 2, 24));
}

/** Metrics of one peer, besides those that the transport keeps. */
export class PeerMetrics {
  disconnectedTotal = 0;
  receiveFailuresTotal = 0;
  readonly roundTripSeconds: Histogram = new Histogram(ROUND_TRIP_BOUNDS);
  snapshotSendSuccesses = 0;
  snapshotSendFailures = 0;
  snapshotSendsInflight = 0;
  readonly snapshotSendSeconds: Histogram = new Histogram(TRANSFER_BOUNDS);
  snapshotReceiveSuccesses = 0;
  snapshotReceiveFailures = 0;
  snapshotReceivesInflight = 0;
  readonly snapshotReceiveSeconds: Histogram = new Histogram(TRANSFER_BOUNDS);
}

class NetworkMetrics {
  clientGrpcReceivedBytesTotal = 0;
  clientGrpcSentBytesTotal = 0;
  /** Streams of clients that ended because a request could not be read. */
  watchReceiveFailuresTotal = 0;
  leaseKeepAliveReceiveFailuresTotal = 0;
  readonly #peers = new Map<bigint, PeerMetrics>();

  /** Returns a peer's metrics, and creates them on first use. As in etcd, they stay after the peer is removed. */
  peer(id: bigint): PeerMetrics {
    return this.#peers.getOrInsertComputed(id, () => new PeerMetrics());
  }

  get peers(): ReadonlyMap<bigint, PeerMetrics> {
    return this.#peers;
  }
}

/** Responses of /metrics itself. */
class ScrapeMetrics {
  successes = 0;
  failures = 0;
  inFlight = 0;
}

export class Metrics {
  readonly server: ServerMetrics = new ServerMetrics();
  readonly health: HealthMetrics = new HealthMetrics();
  readonly disk: DiskMetrics = new DiskMetrics();
  readonly mvcc: MvccMetrics = new MvccMetrics();
  readonly lease: LeaseMetrics = new LeaseMetrics();
  readonly network: NetworkMetrics = new NetworkMetrics();
  readonly scrape: ScrapeMetrics = new ScrapeMetrics();
  readonly grpc: GrpcMetrics;

  constructor(options: { readonly isExtensive: boolean }) {
    this.grpc = new GrpcMetrics(options.isExtensive);
  }
}

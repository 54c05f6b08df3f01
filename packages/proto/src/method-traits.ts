/**
 * A table that tells a client or proxy how to route and retry each method. If the table lacks a method, compilation
 * fails. If it lacks a whole service, a test fails. The server's requirements for each method are in
 * api/src/methods.ts.
 */
import type { AuthService } from "./gen/auth.ts";
import type { ClusterService } from "./gen/cluster.ts";
import type { DashboardService } from "./gen/dashboard.ts";
import type { ElectionService } from "./gen/electionpb.ts";
import type { HealthService } from "./gen/health.ts";
import type { KVService, RangeRequest, RequestOp, TxnRequest } from "./gen/kv.ts";
import type { LeaseService } from "./gen/lease.ts";
import type { LoadService } from "./gen/load.ts";
import type { LockService } from "./gen/lockpb.ts";
import { AlarmAction, DowngradeAction, type MaintenanceService } from "./gen/maintenance.ts";
import type { WarningsService } from "./gen/warnings.ts";
import type { WatchService } from "./gen/watch.ts";
import type { Method } from "./wire/method.ts";

export type RequestKind =
  /** Changes something, so it must not be sent twice. */
  | "write"
  /** Safe to repeat. It needs a member with a leader. */
  | "read"
  /** Safe to repeat, and answered by the member alone. */
  | "local";

export type MethodTraits<Req = never> = {
  readonly kind: RequestKind | ((request: Req) => RequestKind);
  /** The call is safe to repeat, although it changes something, as a lease renewal does. */
  readonly hasEffect?: true;
  /**
   * The call can fail with "no leader" after it has begun, so it may have had an effect. For other methods, that error
   * means that nothing was done.
   */
  readonly mayLoseLeader?: true;
  /**
   * A healthy member answers this call at once, unless the call covers many keys. In contrast, calls such as Lock and
   * Defragment can be slow even on a healthy member.
   */
  readonly isRoutine?: true;
};

type TraitsOf<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends Method<infer Req, infer _Res> ? MethodTraits<Req> : never;
};

const WRITE = { kind: "write" } as const;
const READ = { kind: "read" } as const;
const LOCAL = { kind: "local" } as const;
const ROUTINE_WRITE = { kind: "write", isRoutine: true } as const;
const FORWARDED_WRITE = { kind: "write", mayLoseLeader: true } as const;
const DEFRAGMENT = { kind: "local", hasEffect: true } as const;

const SERVICES = {
  "etcdserverpb.KV": {
    range: { kind: rangeKind, isRoutine: true },
    rangeStream: { kind: rangeKind },
    put: ROUTINE_WRITE,
    deleteRange: ROUTINE_WRITE,
    txn: { kind: txnKind, isRoutine: true },
    compact: WRITE,
  } satisfies TraitsOf<typeof KVService>,
  "etcdserverpb.Watch": { watch: READ } satisfies TraitsOf<typeof WatchService>,
  "etcdserverpb.Lease": {
    leaseGrant: ROUTINE_WRITE,
    leaseRevoke: WRITE,
    leaseKeepAlive: { kind: "read", hasEffect: true, isRoutine: true },
    leaseTimeToLive: READ,
    leaseLeases: READ,
  } satisfies TraitsOf<typeof LeaseService>,
  "etcdserverpb.Cluster": {
    memberAdd: WRITE,
    memberRemove: WRITE,
    memberUpdate: WRITE,
    memberList: { kind: ({ linearizable }) => (linearizable ? "read" : "local") },
    memberPromote: FORWARDED_WRITE,
  } satisfies TraitsOf<typeof ClusterService>,
  "etcdserverpb.Maintenance": {
    alarm: { kind: ({ action }) => (action === AlarmAction.GET ? "read" : "write") },
    status: LOCAL,
    defragment: DEFRAGMENT,
    hash: LOCAL,
    hashKV: LOCAL,
    snapshot: LOCAL,
    moveLeader: WRITE,
    downgrade: { kind: ({ action }) => (action === DowngradeAction.VALIDATE ? "read" : "write") },
  } satisfies TraitsOf<typeof MaintenanceService>,
  "etcdserverpb.Auth": {
    authEnable: WRITE,
    authDisable: WRITE,
    authStatus: READ,
    authenticate: READ,
    userAdd: WRITE,
    userGet: READ,
    userList: READ,
    userDelete: WRITE,
    userChangePassword: WRITE,
    userGrantRole: WRITE,
    userRevokeRole: WRITE,
    roleAdd: WRITE,
    roleGet: READ,
    roleList: READ,
    roleDelete: WRITE,
    roleGrantPermission: WRITE,
    roleRevokePermission: WRITE,
  } satisfies TraitsOf<typeof AuthService>,
  "grpc.health.v1.Health": { check: LOCAL, list: LOCAL, watch: LOCAL } satisfies TraitsOf<typeof HealthService>,
  "v3lockpb.Lock": { lock: FORWARDED_WRITE, unlock: FORWARDED_WRITE } satisfies TraitsOf<typeof LockService>,
  "v3electionpb.Election": {
    campaign: FORWARDED_WRITE,
    proclaim: FORWARDED_WRITE,
    leader: READ,
    observe: READ,
    resign: FORWARDED_WRITE,
  } satisfies TraitsOf<typeof ElectionService>,
  "quoratepb.Dashboard": {
    report: LOCAL,
    reportByPassword: LOCAL,
    traceWrite: WRITE,
    moveLeader: WRITE,
    defragment: DEFRAGMENT,
  } satisfies TraitsOf<typeof DashboardService>,
  "quoratepb.Load": { report: LOCAL } satisfies TraitsOf<typeof LoadService>,
  "quoratepb.Warnings": { report: LOCAL } satisfies TraitsOf<typeof WarningsService>,
};

/** The traits of each method by gRPC path. It is built lazily, so that bundlers can drop the table if it is unused. */
let byPath: ReadonlyMap<string, MethodTraits> | undefined;

/** Returns the traits of the method with this gRPC path, or undefined if the method is unknown. */
export function traitsOf(path: string): MethodTraits | undefined {
  byPath ??= new Map(
    Object.entries(SERVICES).flatMap(([service, methods]) =>
      Object.entries(methods).map(([name, row]) => [`/${service}/${name[0]!.toUpperCase()}${name.slice(1)}`, row]),
    ),
  );
  return byPath.get(path);
}

/** Classifies a request. An unknown method counts as a write, so that it is never sent twice. */
export function kindOf(path: string, request: unknown): RequestKind {
  const kind = traitsOf(path)?.kind ?? "write";
  return typeof kind === "string" ? kind : kind(request as never);
}

function rangeKind({ serializable }: RangeRequest): RequestKind {
  return serializable ? "local" : "read";
}

/**
 * Classifies a transaction. It is "local" (needs no leader) only if all its operations are serializable ranges. Without
 * any operations it is a "read", because its comparisons must see current data.
 */
function txnKind({ success, failure }: TxnRequest): RequestKind {
  if (!success.every(isRead) || !failure.every(isRead)) return "write";
  const hasOps = success.length + failure.length > 0;
  return hasOps && success.every(isSerializableRange) && failure.every(isSerializableRange) ? "local" : "read";
}

function isRead({ request }: RequestOp): boolean {
  return request?.kind === "requestRange" || (request?.kind === "requestTxn" && txnKind(request.value) !== "write");
}

function isSerializableRange({ request }: RequestOp): boolean {
  return request?.kind === "requestRange" && request.value.serializable;
}

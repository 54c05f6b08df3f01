/**
 * The table of all methods. Each row states what the method requires, and describes what its requests do. The compiler
 * rejects a method without a row, so nothing is served by accident.
 *
 * Two properties are not in the table. A client can require a leader for any method, so that needs no field. The
 * methods that are safe to retry are listed in proto/src/method-traits.ts, because clients need that list too.
 */
import { idToHex } from "@quorate/base";
import { memberBehavior, putCost, quotaCost, txnCost } from "@quorate/machine";
import { type KeyRange, keyRange, watchedRange } from "@quorate/mvcc";
import {
  AlarmAction,
  type AlarmRequest,
  type AuthService,
  alarmActionName,
  alarmTypeName,
  type ClusterService,
  type DashboardService,
  downgradeActionName,
  type ElectionService,
  type HealthService,
  type KVService,
  type LeaseService,
  type LoadService,
  type LockService,
  type MaintenanceService,
  type Method,
  type PutRequest,
  permissionTypeName,
  type ServerReflectionService,
  type TxnRequest,
  type WarningsService,
  type WatchRequest,
  type WatchService,
} from "@quorate/proto";
import type { Client } from "./call/call.ts";
import {
  type Action,
  type Details,
  deleteAction,
  leaseText,
  putAction,
  queueRange,
  rangeAction,
  txnAction,
} from "./call-record/action.ts";
import {
  type KeyAccess,
  PUT_ACCESS,
  QUEUE_ACCESS,
  RANGE_ACCESS,
  TXN_ACCESS,
  WATCH_ACCESS,
} from "./gates/key-access.ts";
import { txnNeedsMemory } from "./gates/memory-gate.ts";
import { PlainPut } from "./kv/plain-put.ts";
import { PlainTxn } from "./kv/plain-txn.ts";
import { isBatch } from "./load/batch.ts";

/**
 * Who may call a method while auth is enabled. With auth disabled, everything is allowed.
 * - `anybody`: there is no check.
 * - `guest`: any caller that does not send an invalid token.
 * - `user`: any authenticated user. The service may require more, such as permission for a lease's keys.
 * - `keys`: a user who may read or write the request's keys. On a stream, each request is checked.
 * - `root`: a user with the root role.
 */
export type Permission = "anybody" | "guest" | "user" | "keys" | "root";

export type Needs<Req> = {
  readonly permission: Permission;
  /**
   * Checks the permission for a request's keys before limits apply. Required if the method names keys and is limited.
   */
  readonly keys?: KeyAccess<Req>;
  /** Describes a request for the audit log, the load counters and the limits. */
  readonly describe: (request: Req) => Action;
  /** Whether a request is so cheap and frequent that the load counters only sample it. The default is false. */
  readonly isSmall?: (request: Req) => boolean;
  /** Whether a request has many small operations. The load counters sample such requests at a lower rate. */
  readonly isBatch?: (request: Req) => boolean;
  /** Whether anybody may send this request, regardless of `permission`. The default is false. */
  readonly isPublic?: (request: Req) => boolean;
  /**
   * Whether a learner serves this request. The default is false. If a client-streaming method has this field, a learner
   * serves all its requests.
   */
  readonly onLearner?: (request: Req) => boolean;
  /**
   * When a member may serve the method although its data may be stale.
   * - `always`: in every state.
   * - `whileWaiting`: only during the brief wait for a read index (the state "waiting"). A member that is far behind
   *   refuses these methods, because clients use them to choose a healthy member.
   */
  readonly withoutData?: "always" | "whileWaiting";
  /**
   * Whether a lagging member serves this call even while it refuses other calls. For a client-streaming method,
   * `request` is undefined.
   */
  readonly whileBehind?: (request: Req | undefined, client: Client) => boolean;
  /** The bytes that a request adds to the database, which must fit into the quota. */
  readonly growth?: (request: Req) => number;
  /** Whether a request is refused while memory is low. The default is false. */
  readonly needsMemory?: (request: Req) => boolean;
  /**
   * How a call that may stay open counts for its user. The default is "streams" if the client streams. Other calls end
   * by themselves, and count for their connection.
   */
  readonly holds?: "streams" | "renewals" | "locks" | "observers";
};

type NeedsOf<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends Method<infer Req, infer _Res> ? Needs<Req> : never;
};

/** An upper bound on the size of the key and value that the dashboard's TraceWrite call puts. */
const TRACED_PUT_BYTES = 64;

/** The load counters sample writes up to this size, and count every larger write. */
const SMALL_REQUEST_BYTES = 16 * 1024;

const always = (): boolean => true;
const read = (): Action => ({ kind: "read" });
/** Health checks are exempt from limits, because operators need them most when a limit is reached. */
const healthCheck = (): Action => ({ kind: "read", isExempt: true });
const admin = (details?: Details): Action => ({ kind: "admin", details });
const adminOnly = (): Action => admin();
const login = ({ name, password }: { readonly name: string; readonly password: string }): Action => ({
  kind: "login",
  details: { name },
  heldBytes: name.length + password.length,
});
const onUser = ({ name }: { readonly name: string }): Action => admin({ name });
const onRole = ({ role }: { readonly role: string }): Action => admin({ role });
const onMember = ({ ID }: { readonly ID: bigint }): Action => admin({ target: idToHex(ID) });
const toMember = ({ targetID }: { readonly targetID: bigint }): Action => onMember({ ID: targetID });
const onQueue =
  (op: "get" | "watch") =>
  ({ name }: { readonly name: Uint8Array }): Action => ({ kind: "read", op: { op, range: queueRange(name) } });

export const METHODS: {
  readonly kv: Omit<NeedsOf<typeof KVService>, "put" | "txn"> & {
    readonly put: Needs<PlainPut | PutRequest>;
    readonly txn: Needs<PlainTxn | TxnRequest>;
  };
  readonly watch: NeedsOf<typeof WatchService>;
  readonly lease: NeedsOf<typeof LeaseService>;
  readonly cluster: NeedsOf<typeof ClusterService>;
  readonly maintenance: NeedsOf<typeof MaintenanceService>;
  readonly auth: NeedsOf<typeof AuthService>;
  readonly health: NeedsOf<typeof HealthService>;
  readonly serverReflection: NeedsOf<typeof ServerReflectionService>;
  readonly lock: NeedsOf<typeof LockService>;
  readonly election: NeedsOf<typeof ElectionService>;
  readonly dashboard: NeedsOf<typeof DashboardService>;
  readonly load: NeedsOf<typeof LoadService>;
  readonly warnings: NeedsOf<typeof WarningsService>;
} = {
  kv: {
    range: {
      permission: "keys",
      keys: RANGE_ACCESS,
      describe: rangeAction,
      isSmall: ({ rangeEnd }) => rangeEnd === undefined,
      onLearner: ({ serializable }) => serializable,
    },
    rangeStream: {
      permission: "keys",
      keys: RANGE_ACCESS,
      describe: rangeAction,
      // A lagging member accepts this call, because etcd's client would not retry a refusal. The service then holds the
      // call until the member has caught up.
      whileBehind: (_, { origin }) => origin?.front === "grpc",
    },
    put: {
      permission: "keys",
      keys: PUT_ACCESS,
      describe: (put) => (put instanceof PlainPut ? put.describe() : putAction(put)),
      isSmall: (put) => payloadOf(put) <= SMALL_REQUEST_BYTES,
      growth: (put) => putCost(payloadOf(put)),
      needsMemory: always,
    },
    deleteRange: { permission: "keys", describe: deleteAction, isSmall: ({ rangeEnd }) => rangeEnd === undefined },
    txn: {
      permission: "keys",
      keys: TXN_ACCESS,
      describe: (txn) => (txn instanceof PlainTxn ? txn.describe() : txnAction(txn)),
      isBatch,
      isSmall: (txn) => txn instanceof PlainTxn && txn.bytes.length <= SMALL_REQUEST_BYTES,
      needsMemory: (txn) => txnNeedsMemory(txn instanceof PlainTxn ? txn.decode() : txn),
      growth: (txn) => (txn instanceof PlainTxn ? txn.cost : txnCost(txn)),
    },
    compact: {
      permission: "root",
      describe: ({ revision }) => ({ ...admin({ compactRevision: revision }), isExempt: true }),
    },
  },
  watch: {
    watch: {
      permission: "keys",
      keys: WATCH_ACCESS,
      describe: watchAction,
      isPublic: ({ requestUnion }) => requestUnion?.kind !== "createRequest",
    },
  },
  lease: {
    leaseGrant: {
      permission: "user",
      describe: ({ TTL }) => ({ kind: "write", details: { ttl: TTL } }),
      needsMemory: always,
      growth: (value) => quotaCost({ kind: "leaseGrant", value }),
    },
    leaseRevoke: {
      permission: "user",
      describe: ({ ID }) => ({ kind: "write", details: { lease: leaseText(ID) }, isExempt: true }),
    },
    leaseKeepAlive: {
      permission: "user",
      describe: ({ ID }) => ({ kind: "read", details: { lease: leaseText(ID) }, isExempt: true }),
      holds: "renewals",
      isSmall: always,
      whileBehind: always,
    },
    leaseTimeToLive: {
      permission: "user",
      describe: ({ ID }) => ({ kind: "read", details: { lease: leaseText(ID) } }),
    },
    leaseLeases: { permission: "user", describe: read },
  },
  cluster: {
    memberAdd: {
      permission: "root",
      describe: ({ peerURLs, isLearner, replica }) =>
        admin(replica ? { ...replica, isReplica: true } : { peerURLs, isLearner }),
    },
    memberRemove: { permission: "root", describe: onMember },
    memberUpdate: { permission: "root", describe: ({ ID, peerURLs }) => admin({ target: idToHex(ID), peerURLs }) },
    memberPromote: { permission: "root", describe: onMember },
    memberList: {
      permission: "user",
      // Cluster health checks begin with MemberList, and Quorate's client uses it to probe its connections.
      describe: healthCheck,
      isPublic: ({ history }) => history !== undefined,
      withoutData: "whileWaiting",
      // A request with `history` is a connection probe of Quorate's client. Even a lagging member answers it, or the
      // client would close the connection that renews its leases.
      whileBehind: (request) => request?.history !== undefined,
    },
  },
  maintenance: {
    alarm: { permission: "user", describe: alarmAction },
    status: { permission: "user", describe: healthCheck, onLearner: always, withoutData: "always" },
    defragment: { permission: "root", describe: adminOnly },
    hash: { permission: "root", describe: adminOnly },
    hashKV: { permission: "root", describe: adminOnly },
    snapshot: { permission: "root", describe: adminOnly, onLearner: always },
    moveLeader: { permission: "root", describe: toMember },
    downgrade: {
      permission: "root",
      describe: ({ action, version }) => admin({ action: downgradeActionName(action), version }),
    },
  },
  auth: {
    authEnable: { permission: "root", describe: adminOnly },
    authDisable: { permission: "root", describe: adminOnly },
    // This row applies up to etcd 3.6. See `authStatusNeeds` for later versions.
    authStatus: { permission: "root", describe: read },
    authenticate: { permission: "anybody", describe: login },
    userAdd: { permission: "root", describe: onUser, needsMemory: always },
    userGet: { permission: "user", describe: onUser },
    userList: { permission: "root", describe: adminOnly },
    userDelete: { permission: "root", describe: onUser },
    userChangePassword: { permission: "root", describe: onUser },
    userGrantRole: {
      permission: "root",
      describe: ({ user, role }) => admin({ name: user, role }),
      needsMemory: always,
    },
    userRevokeRole: { permission: "root", describe: ({ name, role }) => admin({ name, role }) },
    roleAdd: { permission: "root", describe: ({ name }) => admin({ role: name }), needsMemory: always },
    roleGet: { permission: "user", describe: onRole },
    roleList: { permission: "root", describe: adminOnly },
    roleDelete: { permission: "root", describe: onRole },
    roleGrantPermission: {
      permission: "root",
      describe: ({ name: role, perm }) =>
        admin(perm ? { role, permission: permissionTypeName(perm.permType), range: permitted(perm) } : { role }),
      needsMemory: always,
    },
    roleRevokePermission: {
      permission: "root",
      describe: (request) => admin({ role: request.role, range: permitted(request) }),
    },
  },
  health: {
    check: { permission: "anybody", describe: healthCheck, withoutData: "whileWaiting" },
    list: { permission: "anybody", describe: healthCheck, withoutData: "whileWaiting" },
    watch: { permission: "anybody", describe: healthCheck, withoutData: "whileWaiting", holds: "streams" },
  },
  // This row covers both versions of reflection. It is public, because a client needs the descriptors to log in.
  serverReflection: {
    serverReflectionInfo: { permission: "anybody", describe: read, onLearner: always, withoutData: "always" },
  },
  // Locks and elections have no `growth`, because lock/inner-requests.ts checks the quota for their inner requests.
  lock: {
    lock: {
      permission: "user",
      keys: QUEUE_ACCESS,
      describe: ({ name, lease }) => enterAction(name, 0, lease),
      holds: "locks",
    },
    unlock: { permission: "user", describe: deleteAction },
  },
  election: {
    campaign: {
      permission: "user",
      keys: QUEUE_ACCESS,
      describe: ({ name, value, lease }) => enterAction(name, value.length, lease),
      holds: "locks",
    },
    proclaim: {
      permission: "user",
      keys: QUEUE_ACCESS,
      describe: ({ leader, value }) => (leader ? putAction({ ...leader, value }) : { kind: "write" }),
    },
    leader: { permission: "user", keys: QUEUE_ACCESS, describe: onQueue("get") },
    observe: { permission: "user", keys: QUEUE_ACCESS, describe: onQueue("watch"), holds: "observers" },
    resign: { permission: "user", describe: ({ leader }) => (leader ? deleteAction(leader) : { kind: "write" }) },
  },
  dashboard: {
    report: { permission: "root", describe: healthCheck, onLearner: always, withoutData: "always" },
    // The service itself checks the password, and requires the root role.
    reportByPassword: { permission: "anybody", describe: login, onLearner: always, withoutData: "always" },
    traceWrite: {
      permission: "root",
      describe: adminOnly,
      needsMemory: always,
      growth: () => putCost(TRACED_PUT_BYTES),
    },
    moveLeader: { permission: "root", describe: toMember, onLearner: always },
    defragment: { permission: "root", describe: ({ memberID }) => onMember({ ID: memberID }), onLearner: always },
  },
  load: {
    report: { permission: "root", describe: healthCheck, onLearner: always, withoutData: "always" },
  },
  warnings: {
    report: { permission: "root", describe: healthCheck, onLearner: always, withoutData: "always" },
  },
};

/** Returns the requirements of AuthStatus, which depend on the etcd version that the member claims. */
export function authStatusNeeds(claimed: string): typeof METHODS.auth.authStatus {
  const row = METHODS.auth.authStatus;
  return memberBehavior(claimed).hasOpenAuthStatus ? { ...row, permission: "guest" } : row;
}

function payloadOf(put: PlainPut | PutRequest): number {
  return put instanceof PlainPut ? put.payloadBytes : put.key.length + put.value.length;
}

/** Returns the keys of a permission. An empty range end means a single key. */
function permitted({ key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): KeyRange {
  return keyRange(key, rangeEnd.length === 0 ? undefined : rangeEnd);
}

function watchAction({ requestUnion }: WatchRequest): Action {
  if (requestUnion?.kind !== "createRequest") return { kind: "read", isExempt: true };
  const { key, rangeEnd } = requestUnion.value;
  const range = watchedRange({ key, rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd });
  return { kind: "read", op: { op: "watch", range } };
}

/** Listing alarms counts as a health check, because etcdctl's health check does it. */
function alarmAction({ action, memberID, alarm }: AlarmRequest): Action {
  if (action === AlarmAction.GET) return healthCheck();
  const details = { action: alarmActionName(action), alarm: alarmTypeName(alarm), target: idToHex(memberID) };
  return { ...admin(details), isExempt: true };
}

function enterAction(name: Uint8Array, valueBytes: number, lease: bigint): Action {
  return { kind: "write", op: { op: "put", range: queueRange(name), valueBytes, lease } };
}

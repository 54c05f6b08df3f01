/**
 * Every method and its requirements. The compiler rejects a method without a row, and the registry one without
 * requirements, so nothing is served by accident. The leader requirement applies to all methods, and is in no row.
 */
import { memberBehavior, putCost, quotaCost, txnCost } from "@quorate/machine";
import type {
  AuthService,
  ClusterService,
  DashboardService,
  ElectionService,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  Method,
  PutRequest,
  TxnRequest,
  WatchService,
} from "@quorate/proto";
import { txnNeedsMemory } from "./gates/memory-gate.ts";
import { PlainPut } from "./kv/plain-put.ts";
import { PlainTxn } from "./kv/plain-txn.ts";

/**
 * Who may call while auth is enabled. `anybody`: no check. `guest`: anybody without an invalid token. `user`: any
 * authenticated user, though a service may require more, such as permission for a lease's keys. `keys`: whoever may
 * read or write the request's keys, checked per request on a stream. `root`: the root role. With auth disabled,
 * everything is allowed.
 */
export type Permission = "anybody" | "guest" | "user" | "keys" | "root";

export type Needs<Req> = {
  readonly permission: Permission;
  /** Which requests anybody may send, whatever `permission` says; without it none. */
  readonly isPublic?: (request: Req) => boolean;
  /** Which requests a learner serves too; without it none. */
  readonly onLearner?: (request: Req) => boolean;
  /** The bytes that a request adds to the database, which must fit into the quota. */
  readonly growth?: (request: Req) => number;
  /** Which requests are refused while memory is low; without it none. */
  readonly needsMemory?: (request: Req) => boolean;
};

type NeedsOf<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends Method<infer Req, infer _Res> ? Needs<Req> : never;
};

/** At least the key and value of a traced write. */
const TRACED_PUT_BYTES = 64;

const always = (): boolean => true;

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
  readonly lock: NeedsOf<typeof LockService>;
  readonly election: NeedsOf<typeof ElectionService>;
  readonly dashboard: NeedsOf<typeof DashboardService>;
} = {
  kv: {
    range: { permission: "keys", onLearner: ({ serializable }) => serializable },
    rangeStream: { permission: "keys" },
    put: { permission: "keys", growth: growthOfPut, needsMemory: always },
    deleteRange: { permission: "keys" },
    txn: {
      permission: "keys",
      needsMemory: (txn) => txnNeedsMemory(txn instanceof PlainTxn ? txn.decode() : txn),
      growth: (txn) => (txn instanceof PlainTxn ? txn.cost : txnCost(txn)),
    },
    compact: { permission: "root" },
  },
  watch: {
    watch: { permission: "keys" },
  },
  lease: {
    leaseGrant: {
      permission: "user",
      needsMemory: always,
      growth: (value) => quotaCost({ kind: "leaseGrant", value }),
    },
    leaseRevoke: { permission: "user" },
    leaseKeepAlive: { permission: "user" },
    leaseTimeToLive: { permission: "user" },
    leaseLeases: { permission: "user" },
  },
  cluster: {
    memberAdd: { permission: "root" },
    memberRemove: { permission: "root" },
    memberUpdate: { permission: "root" },
    memberPromote: { permission: "root" },
    memberList: { permission: "user", isPublic: ({ history }) => history !== undefined },
  },
  maintenance: {
    alarm: { permission: "user" },
    status: { permission: "user", onLearner: always },
    defragment: { permission: "root" },
    hash: { permission: "root" },
    hashKV: { permission: "root" },
    snapshot: { permission: "root", onLearner: always },
    moveLeader: { permission: "root" },
    downgrade: { permission: "root" },
  },
  auth: {
    authEnable: { permission: "root" },
    authDisable: { permission: "root" },
    // Up to 3.6: see authStatusNeeds.
    authStatus: { permission: "root" },
    authenticate: { permission: "anybody" },
    userAdd: { permission: "root", needsMemory: always },
    userGet: { permission: "user" },
    userList: { permission: "root" },
    userDelete: { permission: "root" },
    userChangePassword: { permission: "root" },
    userGrantRole: { permission: "root", needsMemory: always },
    userRevokeRole: { permission: "root" },
    roleAdd: { permission: "root", needsMemory: always },
    roleGet: { permission: "user" },
    roleList: { permission: "root" },
    roleDelete: { permission: "root" },
    roleGrantPermission: { permission: "root", needsMemory: always },
    roleRevokePermission: { permission: "root" },
  },
  health: {
    check: { permission: "anybody" },
    list: { permission: "anybody" },
    watch: { permission: "anybody" },
  },
  // What these add to the database is reckoned by the requests that they make (lock/inner-requests.ts).
  lock: {
    lock: { permission: "user" },
    unlock: { permission: "user" },
  },
  election: {
    campaign: { permission: "user" },
    proclaim: { permission: "user" },
    leader: { permission: "user" },
    observe: { permission: "user" },
    resign: { permission: "user" },
  },
  dashboard: {
    report: { permission: "root", onLearner: always },
    // The service checks that the password is of a user with the root role.
    reportByPassword: { permission: "anybody", onLearner: always },
    traceWrite: { permission: "root", needsMemory: always, growth: () => putCost(TRACED_PUT_BYTES) },
    moveLeader: { permission: "root", onLearner: always },
    defragment: { permission: "root", onLearner: always },
  },
};

/** What AuthStatus needs on a member that claims this version. */
export function authStatusNeeds(claimed: string): typeof METHODS.auth.authStatus {
  return memberBehavior(claimed).hasOpenAuthStatus ? { permission: "guest" } : METHODS.auth.authStatus;
}

function growthOfPut(request: PlainPut | PutRequest): number {
  return putCost(request instanceof PlainPut ? request.payloadBytes : request.key.length + request.value.length);
}

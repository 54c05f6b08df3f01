/**
 * Classifies a failed call: which error code it gets, whether a write may have been applied, and what a retry needs.
 * etcd's status codes are too coarse and vary between versions, so the message is matched first, as in etcd's client.
 */
import { StatusCode } from "@quorate/base";
import { traitsOf } from "@quorate/proto";
import { CLUSTER_CHANGED, type ClientErrorCode } from "../errors.ts";
import type { Status } from "../ports.ts";

export type Remedy =
  /** A retry would fail again. */
  | "none"
  | "otherMember"
  /** The member is a learner, so the retry must go to a voter. */
  | "voter"
  | "later"
  | "newToken"
  /** The member found no user in the request. Auth may just have been enabled, so a login may help. */
  | "firstToken";

export type Failure = {
  readonly code: ClientErrorCode;
  readonly remedy: Remedy;
  /** False only if the member guarantees that the request had no effect. */
  readonly mayHaveApplied: boolean;
  /** A hint for the user, which is appended to the member's message on a new line. */
  readonly advice?: string;
};

function refused(code: ClientErrorCode, remedy: Remedy = "none"): Failure {
  return { code, remedy, mayHaveApplied: false };
}

function uncertain(code: ClientErrorCode, remedy: Remedy = "none"): Failure {
  return { code, remedy, mayHaveApplied: true };
}

export const NO_LEADER = "etcdserver: no leader";
const RETENTION_ADVICE =
  "Old revisions count until they are compacted. If nothing compacts them, set --auto-compaction-retention=1h on each member.";
const TIMEOUT = uncertain("Timeout", "otherMember");
const LOST = uncertain("Unavailable", "otherMember");
const NOT_SERVED = refused("Unavailable", "otherMember");
/** The client has used up its memory at the member. Unlike most refusals, that can last. */
export const NO_ROOM: Failure = refused("Unavailable", "otherMember");

/** The known failures, which are recognized by the start of the error message. */
const BY_MESSAGE: readonly (readonly [start: string, failure: Failure])[] = [
  [NO_LEADER, NOT_SERVED],
  ["etcdserver: rpc not supported for learner", refused("Unavailable", "voter")],
  // A gRPC proxy sends these two messages when it cannot reach any member.
  ["there is no connection available", NOT_SERVED],
  ["there is no address available", NOT_SERVED],
  [CLUSTER_CHANGED, refused("ClusterChanged")],
  ["quorate: the member does not know its history ID yet", NOT_SERVED],
  ["quorate: the member is catching up", NOT_SERVED],
  ["quorate: this client holds too much memory", NO_ROOM],
  // The member is healthy. It refuses the resumed watch with the exact cause.
  ["quorate: access to the watched keys was withdrawn", refused("Unavailable", "later")],
  ["quorate: the audit log cannot be written", NOT_SERVED],
  ["raft proposal dropped", NOT_SERVED],
  ["etcdserver: unhealthy cluster", refused("Unavailable", "later")],
  ["etcdserver: too many requests", refused("Overloaded", "later")],
  ["etcdserver: request timed out", TIMEOUT],
  ["context deadline exceeded", TIMEOUT],
  ["context canceled", LOST],
  ["not a primary lessor", LOST],
  ["etcdserver: invalid auth token", refused("Unauthenticated", "newToken")],
  ["etcdserver: revision of auth store is old", refused("Unauthenticated", "newToken")],
  ["etcdserver: user name is empty", refused("Unauthenticated", "firstToken")],
  ["etcdserver: authentication failed", refused("AuthFailed")],
  ["auth: authentication failed", refused("AuthFailed")],
  ["etcdserver: authentication is not enabled", refused("AuthNotEnabled")],
  ["etcdserver: permission denied", refused("PermissionDenied")],
  ["bcrypt: password length", refused("InvalidArgument")],
  ["etcdserver: mvcc: required revision has been compacted", refused("Compacted")],
  ["etcdserver: mvcc: required revision is a future revision", refused("FutureRevision")],
  // The write that crosses the quota is applied, and still gets this error.
  ["etcdserver: mvcc: database space exceeded", { ...uncertain("NoSpace"), advice: RETENTION_ADVICE }],
  ["quorate: a member is near its memory limit", refused("NoSpace")],
  ["quorate: rate limit exceeded", refused("Overloaded", "later")],
  ["quorate: prefix quota exceeded", refused("NoSpace")],
  ["quorate: too many leases", refused("NoSpace")],
  ["etcdserver: request is too large", refused("RequestTooLarge")],
  ["grpc: received message larger than max", refused("RequestTooLarge")],
  ["etcdserver: requested lease not found", refused("LeaseNotFound")],
  ["etcdserver: key not found", refused("NotFound")],
  ["etcdserver: user name not found", refused("NotFound")],
  ["etcdserver: role name not found", refused("NotFound")],
  ["etcdserver: lease already exists", refused("AlreadyExists")],
  ["etcdserver: user name already exists", refused("AlreadyExists")],
  ["etcdserver: role name already exists", refused("AlreadyExists")],
  ["etcdserver: member ID already exist", refused("AlreadyExists")],
  ["etcdserver: Peer URLs already exists", refused("AlreadyExists")],
  ["etcdserver: not leader", refused("NotLeader")],
  ["etcdserver: can only promote a learner member which is in sync", refused("LearnerNotReady")],
  ["etcdserver: re-configuration failed", refused("FailedPrecondition")],
];

const BY_CODE: Readonly<Record<number, Failure>> = {
  [StatusCode.Canceled]: LOST,
  [StatusCode.InvalidArgument]: refused("InvalidArgument"),
  [StatusCode.DeadlineExceeded]: TIMEOUT,
  [StatusCode.NotFound]: refused("NotFound"),
  [StatusCode.AlreadyExists]: refused("AlreadyExists"),
  [StatusCode.PermissionDenied]: refused("PermissionDenied"),
  [StatusCode.ResourceExhausted]: uncertain("Overloaded", "later"),
  [StatusCode.FailedPrecondition]: refused("FailedPrecondition"),
  [StatusCode.OutOfRange]: refused("InvalidArgument"),
  [StatusCode.Unimplemented]: refused("Unimplemented"),
  [StatusCode.Unavailable]: LOST,
  [StatusCode.DataLoss]: refused("Corrupt"),
  [StatusCode.Unauthenticated]: refused("Unauthenticated", "newToken"),
};

export function classify(path: string, { code, message }: Status): Failure {
  if (message === NO_LEADER && traitsOf(path)?.mayLoseLeader) return LOST;
  return BY_MESSAGE.find(([start]) => message.startsWith(start))?.[1] ?? BY_CODE[code] ?? uncertain("Internal");
}

/**
 * Converts the `cancelReason` of a watch to a status. The reason may have Go's "rpc error" prefix, which is removed.
 */
export function statusOfReason(reason: string): Status {
  return { code: StatusCode.FailedPrecondition, message: reason.replace(/^rpc error: code = \w+ desc = /, "") };
}

/**
 * Maps error codes to gRPC statuses. Clients compare error messages byte for byte, and etcd's client identifies an
 * error by its message alone. So other code must take these messages from here, and never build them itself.
 */
import { HOLDS_TOO_MUCH, StatusCode } from "@quorate/base";
import { MACHINE_ERROR_TEXTS, memberBehavior } from "@quorate/machine";
import { type FailureCode, MEMBER_ERROR_TEXTS } from "@quorate/member";
import type { Call } from "./call.ts";

/** The result of a call. The message is meant for people, but etcd's clients match on it. */
export type Status = { readonly code: StatusCode; readonly message: string };

/** Errors that only the services detect, with etcd's messages. */
const SERVICE_ERROR_TEXTS = {
  InvalidClientAPIVersion: "etcdserver: invalid client api version",
  NotSupportedForLearner: "etcdserver: rpc not supported for learner",
  NotCapable: "etcdserver: not capable",
  NotPrimary: "not a primary lessor",
  RangeStreamSort: "RangeStream does not support custom sort orders",
  RangeStreamFilter: "RangeStream does not support revision filters",
  RowsGone: "etcdserver: the rest of the response is no longer available, please read again",
  UnknownMethod: "etcdserver: unknown method",
  WrongDowngradeVersion: "etcdserver: wrong downgrade target version format",
  InvalidDowngradeTarget: "etcdserver: invalid downgrade target version",
  ClusterVersionUnavailable: "etcdserver: cluster version not found during downgrade",
  DowngradeInProcess: "etcdserver: cluster has a downgrade job in progress",
  NoInflightDowngrade: "etcdserver: no inflight downgrade job",
  UnknownService: "unknown service",
  PasswordTooLong: "bcrypt: password length exceeds 72 bytes",
  InvalidAuthToken: "etcdserver: invalid auth token",
  VerifyOnly: "auth: token signing attempted with verify-only key",
  // The remaining errors exist only in Quorate. etcd needs no limit on names, because its backend takes longer keys.
  NameTooLong: "quorate: the name of a user or role has at most 1978 bytes",
  UserWithoutPassword:
    "quorate: the user was added without a password, and cannot get one: delete the user, and add it with a password",
  GrantUnfinished: "quorate: the permission may have been replaced only in part: grant it again",
  NoMemory:
    "quorate: a member is near its memory limit: delete keys and compact, revoke leases, or give it more memory",
  TooManyLeases: "quorate: too many leases: revoke some, or let keys share a lease",
  DashboardOff: "quorate: the dashboard is turned off on this member",
  DashboardReadOnly: "quorate: the dashboard is read-only on this member",
  LoginPossible: "quorate: this member has a leader: log in instead of sending the password",
  LearnerNotDefragmented: "quorate: a learner refuses to defragment",
  ReplicaNotPromoted: "quorate: a read replica cannot be promoted: remove it, and join again without --replica",
  HistoryPending: "quorate: the member does not know its history ID yet",
  CatchingUp: "quorate: the member is catching up with the cluster",
  AccessWithdrawn: "quorate: access to the watched keys was withdrawn: log in and watch again",
  ClientHoldsTooMuch: HOLDS_TOO_MUCH as string,
} as const;

/** Every error that a service may return. */
export type ServiceErrorCode = FailureCode | keyof typeof SERVICE_ERROR_TEXTS;

const { InvalidArgument, NotFound, ResourceExhausted, FailedPrecondition, OutOfRange } = StatusCode;
const { Unimplemented, Unavailable, DataLoss, Internal, Unknown } = StatusCode;

const STATUS_CODES: Readonly<Record<ServiceErrorCode, StatusCode>> = {
  EmptyKey: InvalidArgument,
  KeyNotFound: InvalidArgument,
  ValueProvided: InvalidArgument,
  LeaseProvided: InvalidArgument,
  TooManyOps: InvalidArgument,
  DuplicateKey: InvalidArgument,
  InvalidSortOption: InvalidArgument,
  InvalidClientAPIVersion: InvalidArgument,
  Compacted: OutOfRange,
  FutureRev: OutOfRange,
  NoSpace: ResourceExhausted,
  LeaseNotFound: NotFound,
  LeaseExist: FailedPrecondition,
  LeaseTTLTooLarge: OutOfRange,
  MemberExist: FailedPrecondition,
  PeerURLExist: FailedPrecondition,
  // etcd defines a status code for this error, but actually sends Unknown. It converts the error twice, and the second
  // conversion does not recognize the result of the first.
  MemberNotEnoughStarted: Unknown,
  MemberBadURLs: InvalidArgument,
  MemberNotFound: NotFound,
  MemberNotLearner: FailedPrecondition,
  LearnerNotReady: FailedPrecondition,
  TooManyLearners: FailedPrecondition,
  Corrupt: DataLoss,
  NoLeader: Unavailable,
  NotLeader: FailedPrecondition,
  LeaderChanged: Unavailable,
  NotCapable: FailedPrecondition,
  Stopped: Unavailable,
  Timeout: Unavailable,
  TimeoutDueToLeaderFail: Unavailable,
  TimeoutDueToConnectionLost: Unavailable,
  TimeoutWaitAppliedIndex: Unavailable,
  TimeoutLeaderTransfer: Unknown,
  // etcd sends Unknown here too, for the same reason as for MemberNotEnoughStarted.
  TooManyRequests: Unknown,
  RequestTooLarge: InvalidArgument,
  ProposalDropped: Unknown,
  BadLeaderTransferee: FailedPrecondition,
  Unhealthy: Unavailable,
  // The status codes of this error and of ClusterVersionUnavailable depend on the etcd version that the member claims:
  // see `failCallAs`.
  NotSupportedForLearner: Unavailable,
  NotPrimary: Unknown,
  RangeStreamSort: Unimplemented,
  RangeStreamFilter: Unimplemented,
  RowsGone: Unavailable,
  UnknownMethod: Unknown,
  WrongDowngradeVersion: InvalidArgument,
  InvalidDowngradeTarget: InvalidArgument,
  ClusterVersionUnavailable: FailedPrecondition,
  DowngradeInProcess: FailedPrecondition,
  NoInflightDowngrade: FailedPrecondition,
  UnknownService: NotFound,
  AuthNotEnabled: FailedPrecondition,
  RootUserNotExist: FailedPrecondition,
  UserEmpty: InvalidArgument,
  UserNotFound: FailedPrecondition,
  PasswordTooLong: Unknown,
  RoleEmpty: InvalidArgument,
  RoleNotFound: FailedPrecondition,
  PermissionNotGiven: InvalidArgument,
  InvalidAuthMgmt: InvalidArgument,
  RootRoleNotExist: FailedPrecondition,
  UserAlreadyExist: FailedPrecondition,
  RoleAlreadyExist: FailedPrecondition,
  RoleNotGranted: FailedPrecondition,
  PermissionNotGranted: FailedPrecondition,
  PermissionDenied: StatusCode.PermissionDenied,
  AuthFailed: InvalidArgument,
  AuthOldRevision: InvalidArgument,
  NoPasswordUser: Unknown,
  // No client repeats a request after this code.
  ResponseTooLarge: Internal,
  InvalidAuthToken: StatusCode.Unauthenticated,
  VerifyOnly: Unknown,
  NameTooLong: InvalidArgument,
  UserWithoutPassword: FailedPrecondition,
  GrantUnfinished: Unavailable,
  NoMemory: ResourceExhausted,
  TooManyLeases: ResourceExhausted,
  DashboardOff: Unimplemented,
  DashboardReadOnly: FailedPrecondition,
  LoginPossible: FailedPrecondition,
  LearnerNotDefragmented: FailedPrecondition,
  ReplicaNotPromoted: FailedPrecondition,
  HistoryPending: Unavailable,
  CatchingUp: Unavailable,
  // With this code, etcd's client logs in again and resumes its watches. It would close a cancelled watch silently.
  AccessWithdrawn: Unavailable,
  ClientHoldsTooMuch: Unavailable,
};

const TEXTS: Readonly<Record<ServiceErrorCode, string>> = {
  ...MACHINE_ERROR_TEXTS,
  ...MEMBER_ERROR_TEXTS,
  ...SERVICE_ERROR_TEXTS,
};

/** The gRPC status of an error code. */
export function statusOf(code: ServiceErrorCode): Status {
  return { code: STATUS_CODES[code], message: TEXTS[code] };
}

/** Formats a status as Go's gRPC prints it. A rejected watch has this text as its cancel reason. */
export function renderStatus({ code, message }: Status): string {
  const name = Object.entries(StatusCode).find(([, value]) => value === code)?.[0] ?? "Unknown";
  return `rpc error: code = ${name} desc = ${message}`;
}

/** Ends a call with the status of a code. */
export function failCall(call: Pick<Call<never, unknown>, "fail">, code: ServiceErrorCode): void {
  call.fail(STATUS_CODES[code], TEXTS[code]);
}

/**
 * Like `failCall`, but uses the status code of the etcd version that this member claims. The code matters when a
 * learner refuses a call. Each version of etcd's client expects a particular code, and tries the next endpoint only
 * after that code.
 */
export function failCallAs(claimed: string, call: Pick<Call<never, unknown>, "fail">, code: ServiceErrorCode): void {
  if (code !== "NotSupportedForLearner" && code !== "ClusterVersionUnavailable") return failCall(call, code);
  call.fail(memberBehavior(claimed).hasUnavailableRefusals ? Unavailable : FailedPrecondition, TEXTS[code]);
}

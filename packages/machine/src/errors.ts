/**
 * The errors of requests: one class with a closed set of codes, each with the message that etcd's clients match byte
 * for byte. The server maps them to gRPC statuses.
 */
import { CodedError } from "@quorate/base";
import type { MvccErrorCode } from "@quorate/mvcc";

/** etcd's messages by code. */
export const MACHINE_ERROR_TEXTS = {
  EmptyKey: "etcdserver: key is not provided",
  KeyNotFound: "etcdserver: key not found",
  ValueProvided: "etcdserver: value is provided",
  LeaseProvided: "etcdserver: lease is provided",
  TooManyOps: "etcdserver: too many operations in txn request",
  DuplicateKey: "etcdserver: duplicate key given in txn request",
  InvalidSortOption: "etcdserver: invalid sort option",
  Compacted: "etcdserver: mvcc: required revision has been compacted",
  FutureRev: "etcdserver: mvcc: required revision is a future revision",
  NoSpace: "etcdserver: mvcc: database space exceeded",
  LeaseNotFound: "etcdserver: requested lease not found",
  LeaseExist: "etcdserver: lease already exists",
  LeaseTTLTooLarge: "etcdserver: too large lease TTL",
  MemberExist: "etcdserver: member ID already exist",
  PeerURLExist: "etcdserver: Peer URLs already exists",
  MemberNotEnoughStarted: "etcdserver: re-configuration failed due to not enough started members",
  MemberBadURLs: "etcdserver: given member URLs are invalid",
  MemberNotFound: "etcdserver: member not found",
  MemberNotLearner: "etcdserver: can only promote a learner member",
  LearnerNotReady: "etcdserver: can only promote a learner member which is in sync with leader",
  TooManyLearners: "etcdserver: too many learner members in cluster",
  Corrupt: "etcdserver: corrupt cluster",
  RootUserNotExist: "etcdserver: root user does not exist",
  RootRoleNotExist: "etcdserver: root user does not have root role",
  UserAlreadyExist: "etcdserver: user name already exists",
  UserEmpty: "etcdserver: user name is empty",
  UserNotFound: "etcdserver: user name not found",
  RoleAlreadyExist: "etcdserver: role name already exists",
  RoleNotFound: "etcdserver: role name not found",
  RoleEmpty: "etcdserver: role name is empty",
  RoleNotGranted: "etcdserver: role is not granted to the user",
  PermissionNotGiven: "etcdserver: permission not given",
  PermissionNotGranted: "etcdserver: permission is not granted to the role",
  PermissionDenied: "etcdserver: permission denied",
  AuthNotEnabled: "etcdserver: authentication is not enabled",
  AuthFailed: "etcdserver: authentication failed, invalid user ID or password",
  AuthOldRevision: "etcdserver: revision of auth store is old",
  InvalidAuthMgmt: "etcdserver: invalid auth management",
  NoPasswordUser: "auth: authentication failed, password was given for no password user",
  ResponseTooLarge: "quorate: the request was executed, but its response does not fit in the member's memory",
} as const;

export type MachineErrorCode = keyof typeof MACHINE_ERROR_TEXTS;

/** An expected failure: the request had no effect. Use `code` to tell the failures apart. */
export class MachineError extends CodedError<{ readonly code: MachineErrorCode }> {
  override readonly name = "MachineError";

  constructor(code: MachineErrorCode, cause?: unknown) {
    super(MACHINE_ERROR_TEXTS[code], { code }, cause);
  }
}

/** Returns the code of an expected failure. Returns undefined for any other error, which must stop the member. */
export function failureCode(error: unknown): MachineErrorCode | undefined {
  if (!(error instanceof CodedError)) return undefined;
  if (error.name === "MachineError") return (error as MachineError).code;
  if (error.name === "MvccError") return mvccFailure(error.code as MvccErrorCode);
  return undefined;
}

function mvccFailure(code: MvccErrorCode): MachineErrorCode | undefined {
  // A corrupt store is not the request's fault, so the error must stop the member instead of going to the client.
  return code === "Corrupt" ? undefined : code;
}

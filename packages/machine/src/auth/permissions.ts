/**
 * Checks a request's permissions. Every member checks a write when it applies the entry, so all members reach the same
 * result. A read is checked by the member that serves it.
 *
 * Both the check and the operation get their key range from `keyRange`, so they always cover the same keys.
 */
import { type KeyRange, type KeySet, keyRange } from "@quorate/mvcc";
import type {
  DeleteRangeRequest,
  InternalRaftRequestBody,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "@quorate/proto";
import { MachineError } from "../errors.ts";
import type { Access, AuthStore } from "./auth-store.ts";

/** The caller of a request. */
export type Requester = {
  /** The user's name, or "" for an anonymous caller. */
  readonly user: string;
  /** The auth revision at which the caller was authenticated, or 0 for an anonymous caller. */
  readonly authRevision: number;
  /**
   * A checksum of the user's password hash at login, which reveals a later change of the password. It is absent if the
   * caller is known from a log entry, a client certificate, or a JWT that etcd issued.
   */
  readonly passwordStamp?: number;
};

/** The part of the lessor that permission checks need: which leases exist, and which keys are attached to them. */
export type LeaseKeys = { has(id: bigint): boolean; attachedTo(id: bigint): KeySet };

/** The state that permissions are checked against. */
export type Judging = { readonly auth: AuthStore; readonly leases: LeaseKeys };

/**
 * If auth is enabled, requires a user with the root role.
 * @throws MachineError with the same codes as `checkUser`.
 */
export function checkRoot({ auth }: Pick<Judging, "auth">, requester: Requester): void {
  checkUser({ auth }, requester);
  if (auth.isEnabled && !hasRootRole(auth, requester)) throw new MachineError("PermissionDenied");
}

/**
 * If auth is enabled, requires an existing user. This check accepts a caller who authenticated before the last change
 * to users or roles. As in etcd, only access to keys requires a current auth revision.
 * @throws MachineError `UserEmpty`, `PermissionDenied`, or `AuthOldRevision` if the user was deleted or got a new
 * password after the login.
 */
export function checkUser({ auth }: Pick<Judging, "auth">, requester: Requester): void {
  if (!auth.isEnabled) return;
  if (requester.user === "") throw new MachineError("UserEmpty");
  checkPassword(auth, requester);
  if (auth.accessOf(requester.user) === undefined) throw new MachineError("PermissionDenied");
}

/**
 * Requires read access to the range.
 * @throws MachineError `UserEmpty`, `AuthOldRevision`, `PermissionDenied`. The other `checkMay` functions throw the
 * same codes.
 */
export function checkMayRead({ auth }: Pick<Judging, "auth">, requester: Requester, range: KeyRange): void {
  if (!auth.isEnabled) return;
  const { isRoot, reads } = accessOf(auth, requester);
  if (!isRoot && !reads.covers(range)) throw new MachineError("PermissionDenied");
}

export function checkMayWrite({ auth }: Pick<Judging, "auth">, requester: Requester, range: KeyRange): void {
  if (!auth.isEnabled) return;
  const { isRoot, writes } = accessOf(auth, requester);
  if (!isRoot && !writes.covers(range)) throw new MachineError("PermissionDenied");
}

/** Using a lease requires write access to all of its keys, because revoking the lease deletes them. */
export function checkMayUseLease(judging: Judging, requester: Requester, id: bigint): void {
  checkLeaseKeys(judging, requester, id, "writes");
}

/** Listing a lease's keys needs read access to all of them. */
export function checkMaySeeLease(judging: Judging, requester: Requester, id: bigint): void {
  checkLeaseKeys(judging, requester, id, "reads");
}

function checkLeaseKeys({ auth, leases }: Judging, requester: Requester, id: bigint, need: "reads" | "writes"): void {
  if (!auth.isEnabled || !leases.has(id) || hasRootRole(auth, requester)) return;
  const keys = leases.attachedTo(id);
  // As in etcd, a lease without keys does not even need a current login.
  if (keys.size > 0 && !accessOf(auth, requester)[need].coversAll(keys)) throw new MachineError("PermissionDenied");
}

/**
 * Requires read access to a lease's keys. As in etcd, a user with the root role passes even with an outdated auth
 * revision.
 */
export function checkMaySeeLeaseKeys(
  { auth }: Pick<Judging, "auth">,
  requester: Requester,
  keys: Iterable<string>,
): void {
  if (!auth.isEnabled || hasRootRole(auth, requester)) return;
  for (const key of keys) checkMayRead({ auth }, requester, oneKey(key));
}

export function checkMayRange(judging: Judging, requester: Requester, { key, rangeEnd }: RangeRequest): void {
  checkMayRead(judging, requester, keyRange(key, rangeEnd));
}

/**
 * Checks the permissions for both branches, including nested transactions. If only the chosen branch were checked, a
 * denial would reveal something about the stored data.
 */
export function checkMayTxn(judging: Judging, requester: Requester, txn: TxnRequest): void {
  if (!judging.auth.isEnabled) return;
  for (const { key, rangeEnd } of txn.compare) checkMayRead(judging, requester, keyRange(key, rangeEnd));
  for (const op of txn.success) checkMayOperate(judging, requester, op);
  for (const op of txn.failure) checkMayOperate(judging, requester, op);
}

/**
 * Checks the permissions for a log entry, with the same result on every member. Request kinds that are not listed here
 * are internal, or were checked by the API layer before they were proposed.
 */
export function checkMayApply(judging: Judging, requester: Requester, body: InternalRaftRequestBody): void {
  if (body.kind === "put") checkMayPut(judging, requester, body.value);
  else if (body.kind === "deleteRange") checkMayDelete(judging, requester, body.value);
  else if (body.kind === "txn") checkMayTxn(judging, requester, body.value);
  else if (body.kind === "leaseRevoke") checkMayUseLease(judging, requester, body.value.ID);
  else if (CHANGES_OF_USERS.has(body.kind)) checkRoot(judging, requester);
}

const CHANGES_OF_USERS: ReadonlySet<InternalRaftRequestBody["kind"]> = new Set<InternalRaftRequestBody["kind"]>([
  "authEnable",
  "authDisable",
  "authUserAdd",
  "authUserDelete",
  "authUserChangePassword",
  "authUserGrantRole",
  "authUserRevokeRole",
  "authRoleAdd",
  "authRoleDelete",
  "authRoleGrantPermission",
  "authRoleRevokePermission",
]);

export function checkMayPut(judging: Judging, requester: Requester, { key, lease, prevKv }: PutRequest): void {
  const range = keyRange(key);
  checkMayWrite(judging, requester, range);
  if (lease !== 0n) checkMayUseLease(judging, requester, lease);
  if (prevKv) checkMayRead(judging, requester, range);
}

function checkMayDelete(judging: Judging, requester: Requester, { key, rangeEnd, prevKv }: DeleteRangeRequest): void {
  const range = keyRange(key, rangeEnd);
  checkMayWrite(judging, requester, range);
  if (prevKv) checkMayRead(judging, requester, range);
}

function checkMayOperate(judging: Judging, requester: Requester, { request }: RequestOp): void {
  if (request?.kind === "requestRange") checkMayRange(judging, requester, request.value);
  else if (request?.kind === "requestPut") checkMayPut(judging, requester, request.value);
  else if (request?.kind === "requestDeleteRange") checkMayDelete(judging, requester, request.value);
  else if (request?.kind === "requestTxn") checkMayTxn(judging, requester, request.value);
}

function accessOf(auth: AuthStore, { user, authRevision }: Requester): Access {
  if (authRevision === 0) throw new MachineError("UserEmpty");
  if (authRevision < auth.revision) throw new MachineError("AuthOldRevision");
  const access = auth.accessOf(user);
  if (access === undefined) throw new MachineError("PermissionDenied");
  return access;
}

function hasRootRole(auth: AuthStore, { user }: Requester): boolean {
  return auth.accessOf(user)?.isRoot === true;
}

/**
 * Rejects a caller whose password has changed since the login. The check runs only if the caller's auth revision is
 * older than this member's. A caller with a newer revision may have logged in with a new password that this member does
 * not know yet.
 */
function checkPassword(auth: AuthStore, { user, authRevision, passwordStamp }: Requester): void {
  if (passwordStamp === undefined || authRevision >= auth.revision) return;
  if (!auth.isCurrent({ user, passwordStamp })) throw new MachineError("AuthOldRevision");
}

function oneKey(key: string): KeyRange {
  return { from: key, to: `${key}\0`, single: true };
}

/**
 * Applies changes to users and roles by etcd's rules, including the order of its checks. Passwords arrive hashed,
 * because every member must store the same hash.
 */
import { base64Decode, compareBytes, EMPTY_BYTES, equalBytes } from "@quorate/base";
import type { Budget } from "@quorate/mvcc";
import {
  type AuthRoleDeleteRequest,
  type AuthRoleGrantPermissionRequest,
  type AuthRoleRevokePermissionRequest,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserGrantRoleRequest,
  type AuthUserRevokeRoleRequest,
  encodeUtf8,
  type InternalRaftRequestBody,
  newRole,
  newUser,
  type Permission,
  type Role,
  type User,
} from "@quorate/proto";
import { MachineError } from "../errors.ts";
import type { Work } from "../kv/work.ts";
import { type AuthStore, ROOT, withoutRole } from "./auth-store.ts";

type Kind =
  | "authEnable"
  | "authDisable"
  | "authUserAdd"
  | "authUserDelete"
  | "authUserChangePassword"
  | "authUserGrantRole"
  | "authUserRevokeRole"
  | "authRoleAdd"
  | "authRoleGrantPermission"
  | "authRoleRevokePermission";

/** A request that changes users or roles. */
export type AuthChange = Extract<InternalRaftRequestBody, { readonly kind: Kind }>;

/**
 * Applies a change to the users or roles.
 * @throws MachineError if the change is invalid, in which case nothing has changed.
 */
export function applyAuthChange(auth: AuthStore, change: AuthChange): void {
  switch (change.kind) {
    case "authEnable":
      return enable(auth);
    case "authDisable":
      if (auth.isEnabled) auth.disable();
      return;
    case "authUserAdd":
      return addUser(auth, change.value);
    case "authUserDelete":
      return deleteUser(auth, change.value.name);
    case "authUserChangePassword":
      return changePassword(auth, change.value);
    case "authUserGrantRole":
      return grantRole(auth, change.value);
    case "authUserRevokeRole":
      return revokeRole(auth, change.value);
    case "authRoleAdd":
      return addRole(auth, change.value.name);
    case "authRoleGrantPermission":
      return grantPermission(auth, change.value);
    case "authRoleRevokePermission":
      return revokePermission(auth, change.value);
  }
}

/** Enables auth. The user root must exist and have the root role, or nobody could disable auth again. */
function enable(auth: AuthStore): void {
  if (auth.isEnabled) return;
  const root = auth.user(ROOT);
  if (root === undefined) throw new MachineError("RootUserNotExist");
  if (!root.roles.includes(ROOT)) throw new MachineError("RootRoleNotExist");
  auth.enable();
}

function addUser(auth: AuthStore, { name, options, hashedPassword }: AuthUserAddRequest): void {
  if (name === "") throw new MachineError("UserEmpty");
  if (auth.user(name) !== undefined) throw new MachineError("UserAlreadyExist");
  const hasPassword = options?.noPassword !== true;
  const password = hasPassword ? hashOf(hashedPassword) : EMPTY_BYTES;
  auth.saveUser(newUser({ name: encodeUtf8(name), password, options: options ?? { noPassword: false } }));
}

function deleteUser(auth: AuthStore, name: string): void {
  if (auth.isEnabled && name === ROOT) throw new MachineError("InvalidAuthMgmt");
  findUser(auth, name);
  auth.deleteUser(name);
  auth.tokens?.revoke(name);
}

function changePassword(auth: AuthStore, { name, hashedPassword }: AuthUserChangePasswordRequest): void {
  const user = findUser(auth, name);
  const password = user.options?.noPassword === true ? EMPTY_BYTES : hashOf(hashedPassword);
  auth.saveUser({ ...user, password });
  auth.tokens?.revoke(name);
}

function grantRole(auth: AuthStore, { user: name, role }: AuthUserGrantRoleRequest): void {
  const user = findUser(auth, name);
  if (role !== ROOT) findRole(auth, role);
  if (user.roles.includes(role)) return;
  auth.saveUser({ ...user, roles: [...user.roles, role].sort(compareTexts) });
}

function revokeRole(auth: AuthStore, { name, role }: AuthUserRevokeRoleRequest): void {
  if (auth.isEnabled && name === ROOT && role === ROOT) throw new MachineError("InvalidAuthMgmt");
  const user = findUser(auth, name);
  if (!user.roles.includes(role)) throw new MachineError("RoleNotGranted");
  auth.saveUser(withoutRole(user, role));
}

function addRole(auth: AuthStore, name: string): void {
  if (name === "") throw new MachineError("RoleEmpty");
  if (auth.role(name) !== undefined) throw new MachineError("RoleAlreadyExist");
  auth.saveRole(newRole({ name: encodeUtf8(name) }));
}

/** Deletes a role. That rewrites all of its users, so it yields whenever the budget is used up. */
export function* deletingRole(auth: AuthStore, { role }: AuthRoleDeleteRequest, budget: Budget): Work<void> {
  if (auth.isEnabled && role === ROOT) throw new MachineError("InvalidAuthMgmt");
  findRole(auth, role);
  yield* auth.deletingRole(role, budget);
}

function grantPermission(auth: AuthStore, { name, perm }: AuthRoleGrantPermissionRequest): void {
  if (perm === undefined) throw new MachineError("PermissionNotGiven");
  if (!isRange(perm)) throw new MachineError("InvalidAuthMgmt");
  const role = findRole(auth, name);
  const permissions = role.keyPermission;
  // Several permissions can have the same start key. Like etcd, compare the new range only with the first of them. If
  // the ranges differ, add a new permission, even if a later permission already has the same range.
  const at = permissions.findIndex(({ key }) => compareBytes(key, perm.key) >= 0);
  const known = permissions[at];
  const keyPermission =
    known !== undefined && isSameRange(known, perm)
      ? permissions.with(at, { ...known, permType: perm.permType })
      : [...permissions, perm].sort((a, b) => compareBytes(a.key, b.key));
  auth.saveRole({ ...role, keyPermission });
}

function revokePermission(auth: AuthStore, { role: name, ...range }: AuthRoleRevokePermissionRequest): void {
  const role = findRole(auth, name);
  const keyPermission = role.keyPermission.filter((permission) => !isSameRange(permission, range));
  if (keyPermission.length === role.keyPermission.length) throw new MachineError("PermissionNotGranted");
  auth.saveRole({ ...role, keyPermission });
}

function findUser(auth: AuthStore, name: string): User {
  const user = auth.user(name);
  if (user === undefined) throw new MachineError("UserNotFound");
  return user;
}

function findRole(auth: AuthStore, name: string): Role {
  const role = auth.role(name);
  if (role === undefined) throw new MachineError("RoleNotFound");
  return role;
}

/**
 * Decodes the password hash in a proposal. It must be base64 with padding, because etcd rejects any other form, and all
 * members must reject the same entries.
 */
function hashOf(text: string): Uint8Array {
  const hash = text.length % 4 === 0 ? base64Decode(text) : undefined;
  if (hash === undefined) throw new MachineError("NoPasswordUser");
  return hash;
}

type Range = Pick<Permission, "key" | "rangeEnd">;

export function isSameRange(a: Range, b: Range): boolean {
  return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd);
}

/**
 * Returns true if a permission may have this range: a single key, a non-empty range, or an open-ended range (end "\0").
 */
export function isRange({ key, rangeEnd }: Range): boolean {
  if (key.length === 0) return false;
  return rangeEnd.length === 0 || compareBytes(key, rangeEnd) < 0 || (rangeEnd.length === 1 && rangeEnd[0] === 0);
}

/** Compares strings by their UTF-8 bytes, as Go does. */
function compareTexts(a: string, b: string): number {
  return compareBytes(encodeUtf8(a), encodeUtf8(b));
}

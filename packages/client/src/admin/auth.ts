/** Manages users, roles and permissions. The client's namespace is never applied to the keys of a permission. */
import { decodeUtf8, equalBytes, prefixEnd } from "@quorate/base";
import {
  AuthService,
  newAuthUserAddRequest,
  newAuthUserChangePasswordRequest,
  PermissionType,
  type Permission as WirePermission,
} from "@quorate/proto";
import { type Bytes, checkedInterval, checkText, type KeyRange } from "../bytes.ts";
import { invalidArgument } from "../core/errors.ts";
import { choose } from "../op.ts";
import type { CallOptions, Scope } from "../scope.ts";

export type Access = "read" | "write" | "readwrite";

/** `keys` can be passed to `grant` and `revoke`. A key is a string if it is valid UTF-8, and otherwise bytes. */
export type Permission = { readonly access: Access; readonly keys: KeyRange };

const ACCESS = { read: PermissionType.READ, write: PermissionType.WRITE, readwrite: PermissionType.READWRITE };
const ACCESS_NAMES: readonly Access[] = ["read", "write", "readwrite"];

export class Auth {
  readonly users: Users;
  readonly roles: Roles;
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
    this.users = new Users(scope);
    this.roles = new Roles(scope);
  }

  /** Enables auth. The user `root` must exist and have the role `root`. */
  async enable(options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.authEnable, {}, options);
  }

  async disable(options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.authDisable, {}, options);
  }

  async status(options?: CallOptions): Promise<{ readonly enabled: boolean; readonly revision: number }> {
    const { enabled, authRevision } = await this.#scope.call(AuthService.authStatus, {}, options);
    return { enabled, revision: authRevision };
  }

  /** Checks a password and resolves to a token, for `connect({ token })`. This client's own login is not changed. */
  async authenticate(name: string, password: string, options?: CallOptions): Promise<string> {
    return (await this.#scope.call(AuthService.authenticate, { name, password }, options)).token;
  }
}

export class Users {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** A user whose password is `null` can log in only with a certificate. */
  async add(name: string, password: string | null, options?: CallOptions): Promise<void> {
    const noPassword = password === null;
    const request = { name: nameOf(name), password: noPassword ? "" : passwordOf(password), options: { noPassword } };
    await this.#scope.call(AuthService.userAdd, newAuthUserAddRequest(request), options);
  }

  async get(name: string, options?: CallOptions): Promise<{ readonly name: string; readonly roles: string[] }> {
    return { name, roles: (await this.#scope.call(AuthService.userGet, { name: nameOf(name) }, options)).roles };
  }

  async list(options?: CallOptions): Promise<string[]> {
    return (await this.#scope.call(AuthService.userList, {}, options)).users;
  }

  async delete(name: string, options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.userDelete, { name: nameOf(name) }, options);
  }

  async changePassword(name: string, password: string, options?: CallOptions): Promise<void> {
    const request = newAuthUserChangePasswordRequest({ name: nameOf(name), password: passwordOf(password) });
    await this.#scope.call(AuthService.userChangePassword, request, options);
  }

  async grantRole(name: string, role: string, options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.userGrantRole, { user: nameOf(name), role: nameOf(role) }, options);
  }

  async revokeRole(name: string, role: string, options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.userRevokeRole, { name: nameOf(name), role: nameOf(role) }, options);
  }
}

export class Roles {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  async add(name: string, options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.roleAdd, { name: nameOf(name) }, options);
  }

  async get(
    name: string,
    options?: CallOptions,
  ): Promise<{ readonly name: string; readonly permissions: Permission[] }> {
    const { perm } = await this.#scope.call(AuthService.roleGet, { role: nameOf(name) }, options);
    return { name, permissions: perm.map(permissionOf) };
  }

  async list(options?: CallOptions): Promise<string[]> {
    return (await this.#scope.call(AuthService.roleList, {}, options)).roles;
  }

  async delete(name: string, options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.roleDelete, { role: nameOf(name) }, options);
  }

  async grant(name: string, access: Access, keys: Bytes | KeyRange, options?: CallOptions): Promise<void> {
    const perm = { permType: choose(ACCESS, access, "access"), ...wireRange(keys) };
    await this.#scope.call(AuthService.roleGrantPermission, { name: nameOf(name), perm }, options);
  }

  /** Revokes a permission. `keys` must be exactly the key or range that was granted. */
  async revoke(name: string, keys: Bytes | KeyRange, options?: CallOptions): Promise<void> {
    await this.#scope.call(AuthService.roleRevokePermission, { role: nameOf(name), ...wireRange(keys) }, options);
  }
}

function nameOf(name: string): string {
  if (typeof name !== "string" || name === "")
    throw invalidArgument("the name of a user or role must be a non-empty string");
  return checkText(name, "name");
}

function passwordOf(password: string): string {
  if (typeof password !== "string" || password === "") throw invalidArgument("the password must be a non-empty string");
  return checkText(password, "password");
}

function wireRange(keys: Bytes | KeyRange): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const { key, rangeEnd = new Uint8Array(0) } = checkedInterval(keys);
  return { key, rangeEnd };
}

function permissionOf({ permType, key, rangeEnd }: WirePermission): Permission {
  return { access: ACCESS_NAMES[permType] ?? "read", keys: rangeOf(key, rangeEnd) };
}

function rangeOf(key: Uint8Array, end: Uint8Array): KeyRange {
  const shown = (bytes: Uint8Array): Bytes => decodeUtf8(bytes) ?? bytes;
  const isOpen = end.length === 1 && end[0] === 0;
  if (end.length === 0) return { key: shown(key) };
  if (isOpen) return key.length === 0 || equalBytes(key, end) ? { prefix: "" } : { from: shown(key) };
  return equalBytes(prefixEnd(key), end) ? { prefix: shown(key) } : { from: shown(key), to: shown(end) };
}

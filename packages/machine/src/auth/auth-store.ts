/**
 * Stores the users, the roles and whether auth is enabled, in the same backend rows as etcd. A user's permissions are
 * computed on first use and cached until the next change. The auth revision counts the changes. A caller that was
 * authenticated at an older auth revision must be checked again.
 */
import { type Backend, bytesFromLatin1, crc32c, decodeUtf8, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { type Budget, keyRange, rowUnits, WRITE_UNITS } from "@quorate/mvcc";
import {
  decodeRole,
  decodeUser,
  encodeRole,
  encodeUser,
  encodeUtf8,
  type Permission,
  PermissionType,
  type Role,
  type User,
} from "@quorate/proto";
import type { Work } from "../kv/work.ts";
import { AUTH_ENABLED_KEY } from "../schema.ts";
import { openAuthRevision, saveAuthRevision } from "./auth-revision.ts";
import { KeySpans } from "./key-spans.ts";
import type { Login, SimpleTokens } from "./simple-tokens.ts";

/** The name of the user that must exist when auth is enabled, and of the role that may do everything. */
export const ROOT = "root";

/**
 * User and role names are backend keys, and this is the backend's limit on key size. etcd allows more, but no real name
 * needs it.
 */
const MAX_NAME_BYTES = 1_978;
const NOBODY = { user: "", authRevision: 0 };

/** What a user may do. */
export type Access = {
  readonly isRoot: boolean;
  readonly reads: KeySpans;
  readonly writes: KeySpans;
  /**
   * A checksum of the user's salted password hash. It changes whenever the password is set. The checksum does not help
   * anyone to guess the password unless they also know the salt.
   */
  readonly passwordStamp: number;
  /**
   * The first `passwordStamp` that this store has seen for the user. A new password keeps it, but a new user with the
   * name of a deleted one has another. It differs between members, so it must not decide how an entry is applied.
   */
  readonly firstPasswordStamp: number;
};

type RoleAccess = Pick<Access, "reads" | "writes">;

export class AuthStore {
  readonly #backend: Backend;
  /** The simple tokens that were issued. It is undefined if the cluster uses signed tokens (JWT). */
  readonly tokens: SimpleTokens | undefined;
  #isEnabled: boolean;
  #revision: number;
  /** Cached permissions by user name. Unknown names are never cached, so clients cannot make this map grow. */
  readonly #access = new Map<string, Access>();
  /** Cached permissions by role name, which the role's users share. It is cleared when a role changes. */
  readonly #roleAccess = new Map<string, RoleAccess>();
  /**
   * While a role is being deleted, the previous rows of the users that have already lost it. Readers see these rows
   * until the deletion ends. Names and rows are latin1 strings, which take less memory than arrays.
   */
  readonly #previousUsers = new Map<string, string>();
  /** By user name, for `Access.firstPasswordStamp`. */
  readonly #firstPasswordStamps = new Map<string, number>();

  /** Loads the auth state from the backend. */
  constructor(backend: Backend, tokens?: SimpleTokens) {
    this.#backend = backend;
    this.tokens = tokens;
    this.#isEnabled = backend.get("auth", AUTH_ENABLED_KEY)?.[0] === 1;
    this.#revision = openAuthRevision(backend);
  }

  /** Whether auth is enabled. Checked for each request. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Enables auth. The auth revision does not change. */
  enable(): void {
    this.#backend.put("auth", AUTH_ENABLED_KEY, Uint8Array.of(1));
    this.#isEnabled = true;
    // Disabling auth clears all tokens. But this member may have installed a snapshot and so skipped the entry that
    // disabled auth. Clear the tokens here too, so that old tokens do not become valid again.
    this.tokens?.clear();
  }

  disable(): void {
    this.#backend.put("auth", AUTH_ENABLED_KEY, Uint8Array.of(0));
    this.#isEnabled = false;
    this.tokens?.clear();
    this.#changed();
  }

  /**
   * The identity under which a member makes its own requests, for example to revoke an expired lease. This identity has
   * all permissions.
   */
  get ofMembers(): { readonly user: string; readonly authRevision: number; readonly isMember: true } {
    return { ...(this.#isEnabled ? { user: ROOT, authRevision: this.#revision } : NOBODY), isMember: true };
  }

  user(name: string): User | undefined {
    const previous = this.#previousUsers.get(latin1FromBytes(encodeUtf8(name)));
    const row = previous === undefined ? this.#row("authUsers", name) : bytesFromLatin1(previous);
    return row === undefined ? undefined : decodeUser(row);
  }

  /** Returns the names of all users, sorted. */
  userNames(): string[] {
    return this.#names("authUsers");
  }

  role(name: string): Role | undefined {
    const row = this.#row("authRoles", name);
    return row === undefined ? undefined : decodeRole(row);
  }

  /** Returns the names of all roles, sorted. */
  roleNames(): string[] {
    return this.#names("authRoles");
  }

  /** Adds a user, or replaces the one of the same name. */
  saveUser(user: User): void {
    this.#backend.put("authUsers", user.name, encodeUser(user));
    this.#changed();
  }

  deleteUser(name: string): void {
    this.#backend.delete("authUsers", encodeUtf8(name));
    this.#firstPasswordStamps.delete(name);
    this.#changed();
  }

  saveRole(role: Role): void {
    this.#backend.put("authRoles", role.name, encodeRole(role));
    this.#roleAccess.clear();
    this.#changed();
  }

  /** Deletes a role, and takes it from its users. That counts as one change, and is invisible until it is complete. */
  *deletingRole(name: string, budget: Budget): Work<void> {
    for (let next = this.#revokeFrom(EMPTY_BYTES, name, budget); next !== undefined;) {
      yield;
      next = this.#revokeFrom(next, name, budget);
    }
    this.#previousUsers.clear();
    this.#backend.delete("authRoles", encodeUtf8(name));
    this.#roleAccess.clear();
    this.#changed();
  }

  /** Returns a user's permissions, or undefined if there is no such user. */
  accessOf(name: string): Access | undefined {
    const known = this.#access.get(name);
    if (known !== undefined) return known;
    const user = this.user(name);
    if (user === undefined) return undefined;
    const roles = user.roles.flatMap((role) => this.#accessOfRole(role) ?? []);
    const passwordStamp = crc32c(user.password);
    const firstPasswordStamp = this.#firstPasswordStamps.getOrInsert(name, passwordStamp);
    const access = {
      isRoot: user.roles.includes(ROOT),
      reads: KeySpans.union(roles.map(({ reads }) => reads)),
      writes: KeySpans.union(roles.map(({ writes }) => writes)),
      passwordStamp,
      firstPasswordStamp,
    };
    this.#access.set(name, access);
    return access;
  }

  /** Gives a simple token to a user who exists. */
  logIn(token: string, user: string): void {
    this.tokens?.assign(token, user, this.accessOf(user)?.passwordStamp);
  }

  /**
   * Renews a simple token and returns its login. Returns undefined if the token is unknown, or if the user's password
   * has changed since the login. A password change normally revokes the token, but a member that installs a snapshot
   * may skip that log entry.
   */
  useToken(token: string): Login | undefined {
    const login = this.tokens?.loginOf(token);
    if (login === undefined || !this.isCurrent(login)) return undefined;
    this.tokens?.use(token);
    return login;
  }

  /** Returns true if the user still exists, and the password has not changed since the user logged in. */
  isCurrent({ user, passwordStamp }: Login): boolean {
    return this.accessOf(user)?.passwordStamp === passwordStamp;
  }

  #accessOfRole(name: string): RoleAccess | undefined {
    const known = this.#roleAccess.get(name);
    if (known !== undefined) return known;
    const permissions = this.role(name)?.keyPermission;
    if (permissions === undefined) return undefined;
    const access = {
      reads: spansOf(permissions, PermissionType.READ),
      writes: spansOf(permissions, PermissionType.WRITE),
    };
    this.#roleAccess.set(name, access);
    return access;
  }

  /**
   * Takes a role from the users whose names are `first` or later, until the budget is used up. Returns the name at
   * which to continue, or undefined after the last user.
   */
  #revokeFrom(first: Uint8Array, role: string, budget: Budget): Uint8Array | undefined {
    const holders: User[] = [];
    let next: Uint8Array | undefined;
    this.#backend.range("authUsers", first, undefined, (name, row) => {
      if (budget.left <= 0) {
        next = Uint8Array.from(name);
        return false;
      }
      const user = decodeUser(row);
      budget.left -= rowUnits(row) + user.roles.length;
      if (!user.roles.includes(role)) return true;
      budget.left -= WRITE_UNITS;
      holders.push(withoutRole(user, role));
      this.#previousUsers.set(latin1FromBytes(name), latin1FromBytes(row));
      return true;
    });
    for (const user of holders) this.#backend.put("authUsers", user.name, encodeUser(user));
    return next;
  }

  #changed(): void {
    this.#access.clear();
    this.#revision++;
    saveAuthRevision(this.#backend, this.#revision);
  }

  /** Reads the row of a user or role. An empty or overlong name is not a valid backend key, so it is never found. */
  #row(bucket: "authUsers" | "authRoles", name: string): Uint8Array | undefined {
    return name === "" || isNameTooLong(name) ? undefined : this.#backend.get(bucket, encodeUtf8(name));
  }

  #names(bucket: "authUsers" | "authRoles"): string[] {
    const names: string[] = [];
    this.#backend.range(bucket, EMPTY_BYTES, undefined, (name) => {
      names.push(nameOf(name));
      return true;
    });
    return names;
  }
}

export function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((other) => other !== role) };
}

/** Returns true if the name is too long for the backend to store a user or role under it. */
export function isNameTooLong(name: string): boolean {
  return name.length > MAX_NAME_BYTES / 3 && encodeUtf8(name).length > MAX_NAME_BYTES;
}

/** The name of a user or role. etcd 3.5 accepts any bytes; a name that is not UTF-8 is shown byte by byte. */
function nameOf(name: Uint8Array): string {
  return decodeUtf8(name) ?? latin1FromBytes(name);
}

function spansOf(permissions: readonly Permission[], type: PermissionType): KeySpans {
  const granted = permissions.filter(({ permType }) => permType === type || permType === PermissionType.READWRITE);
  return new KeySpans(granted.map(rangeOf));
}

function rangeOf({ key, rangeEnd }: Permission): ReturnType<typeof keyRange> {
  return keyRange(key, rangeEnd.length === 0 ? undefined : rangeEnd);
}

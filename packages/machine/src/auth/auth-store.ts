/**
 * Owns etcd's rows for users, roles and whether auth is enabled. A user's permissions are computed on first use, and
 * again after any change. The revision counts the changes; a caller admitted under an older one must be checked again.
 */
import { type Backend, crc32c, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { keyRange } from "@quorate/mvcc";
import {
  decodeRole,
  decodeUser,
  decodeUtf8,
  encodeRole,
  encodeUser,
  encodeUtf8,
  type Permission,
  PermissionType,
  type Role,
  type User,
} from "@quorate/proto";
import { AUTH_ENABLED_KEY } from "../schema.ts";
import { openAuthRevision, saveAuthRevision } from "./auth-revision.ts";
import { KeySpans } from "./key-spans.ts";
import type { Login, SimpleTokens } from "./simple-tokens.ts";

/** The required user, and the role that may do everything. */
export const ROOT = "root";

/** The longest key of the backend. etcd's takes more, but no real name is that long. */
const MAX_NAME_BYTES = 1_978;
const NOBODY = { user: "", authRevision: 0 };

/** What a user may do. */
export type Access = {
  readonly isRoot: boolean;
  readonly reads: KeySpans;
  readonly writes: KeySpans;
  /** Changes whenever the password is set: a checksum of its salted hash, useless for guessing without the salt. */
  readonly passwordStamp: number;
};

export class AuthStore {
  readonly #backend: Backend;
  /** Undefined where tokens are signed instead of kept. */
  readonly tokens: SimpleTokens | undefined;
  #isEnabled: boolean;
  #revision: number;
  /** Only of existing users. */
  readonly #access = new Map<string, Access>();

  /** Reads what the backend holds. */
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

  /** Enables auth. The revision does not change. */
  enable(): void {
    this.#backend.put("auth", AUTH_ENABLED_KEY, Uint8Array.of(1));
    this.#isEnabled = true;
    // Tokens are left only if this member skipped the entry that disabled auth, by a snapshot.
    this.tokens?.clear();
  }

  disable(): void {
    this.#backend.put("auth", AUTH_ENABLED_KEY, Uint8Array.of(0));
    this.#isEnabled = false;
    this.tokens?.clear();
    this.#changed();
  }

  /** The identity of a member's own requests, such as revoking an expired lease. It may do everything. */
  get ofMembers(): { readonly user: string; readonly authRevision: number; readonly isMember: true } {
    return { ...(this.#isEnabled ? { user: ROOT, authRevision: this.#revision } : NOBODY), isMember: true };
  }

  user(name: string): User | undefined {
    const row = this.#row("authUsers", name);
    return row === undefined ? undefined : decodeUser(row);
  }

  /** In the order of their names. */
  users(): User[] {
    return this.#rows("authUsers", decodeUser);
  }

  role(name: string): Role | undefined {
    const row = this.#row("authRoles", name);
    return row === undefined ? undefined : decodeRole(row);
  }

  /** In the order of their names. */
  roles(): Role[] {
    return this.#rows("authRoles", decodeRole);
  }

  /** Adds users, or replaces those of the same name, as one change. */
  saveUser(...users: readonly User[]): void {
    for (const user of users) this.#backend.put("authUsers", user.name, encodeUser(user));
    this.#changed();
  }

  deleteUser(name: string): void {
    this.#backend.delete("authUsers", encodeUtf8(name));
    this.#changed();
  }

  saveRole(role: Role): void {
    this.#backend.put("authRoles", role.name, encodeRole(role));
    this.#changed();
  }

  /** @param holders the users that had it, as they are without it. */
  deleteRole(name: string, holders: readonly User[]): void {
    this.#backend.delete("authRoles", encodeUtf8(name));
    this.saveUser(...holders);
  }

  /** What a user may do; undefined where there is no such user. */
  accessOf(name: string): Access | undefined {
    const known = this.#access.get(name);
    if (known !== undefined) return known;
    const user = this.user(name);
    if (user === undefined) return undefined;
    const permissions = user.roles.flatMap((role) => this.role(role)?.keyPermission ?? []);
    const access = {
      isRoot: user.roles.includes(ROOT),
      reads: spansOf(permissions, PermissionType.READ),
      writes: spansOf(permissions, PermissionType.WRITE),
      passwordStamp: crc32c(user.password),
    };
    this.#access.set(name, access);
    return access;
  }

  /** Gives a simple token to a user who exists. */
  logIn(token: string, user: string): void {
    this.tokens?.assign(token, user, this.accessOf(user)?.passwordStamp);
  }

  /** The user of a simple token. The password is compared too, because a snapshot skips entries that revoke tokens. */
  useToken(token: string): Login | undefined {
    const login = this.tokens?.loginOf(token);
    if (login === undefined || !this.isCurrent(login)) return undefined;
    this.tokens?.use(token);
    return login;
  }

  /** Whether the user still exists and has the password of this login. */
  isCurrent({ user, passwordStamp }: Login): boolean {
    return this.accessOf(user)?.passwordStamp === passwordStamp;
  }

  #changed(): void {
    this.#access.clear();
    this.#revision++;
    saveAuthRevision(this.#backend, this.#revision);
  }

  /** A caller may pass a name that no user can have. */
  #row(bucket: "authUsers" | "authRoles", name: string): Uint8Array | undefined {
    return name === "" || isNameTooLong(name) ? undefined : this.#backend.get(bucket, encodeUtf8(name));
  }

  #rows<T>(bucket: "authUsers" | "authRoles", decode: (row: Uint8Array) => T): T[] {
    const found: T[] = [];
    this.#backend.range(bucket, EMPTY_BYTES, undefined, (_name, row) => {
      found.push(decode(row));
      return true;
    });
    return found;
  }
}

/** Whether no user or role can have this name here. */
export function isNameTooLong(name: string): boolean {
  return name.length > MAX_NAME_BYTES / 3 && encodeUtf8(name).length > MAX_NAME_BYTES;
}

/** The name of a user or role. etcd 3.5 accepts any bytes; a name that is not UTF-8 is shown byte by byte. */
export function nameOf({ name }: User | Role): string {
  return decodeUtf8(name) ?? latin1FromBytes(name);
}

function spansOf(permissions: readonly Permission[], type: PermissionType): KeySpans {
  const granted = permissions.filter(({ permType }) => permType === type || permType === PermissionType.READWRITE);
  return new KeySpans(granted.map(rangeOf));
}

function rangeOf({ key, rangeEnd }: Permission): ReturnType<typeof keyRange> {
  return keyRange(key, rangeEnd.length === 0 ? undefined : rangeEnd);
}

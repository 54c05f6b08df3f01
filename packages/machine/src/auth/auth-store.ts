/**
 * Users and roles, and whether requests need them: the owner of etcd's rows for that. What a user may do is worked out when it is first asked
 * for, and again after any change. The revision counts the changes; who was let in under an older one has to be looked at again.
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

/** The user that must be there, and the role that may do everything. */
export const ROOT = "root";

/** What a backend takes for a key. etcd's takes more, and nobody is called that. */
const MAX_NAME_BYTES = 1_978;
const NOBODY = { user: "", authRevision: 0 };

/** What a user may do. */
export type Access = {
  readonly isRoot: boolean;
  readonly reads: KeySpans;
  readonly writes: KeySpans;
  /** Changes whenever the password is set: a checksum of its salted hash. Without the salt it is of no use for guessing. */
  readonly passwordStamp: number;
};

export class AuthStore {
  readonly #backend: Backend;
  /** Undefined where tokens are signed instead of kept. */
  readonly tokens: SimpleTokens | undefined;
  #isEnabled: boolean;
  #revision: number;
  /** Of users that are there. */
  readonly #access = new Map<string, Access>();

  /** Reads what the backend holds. */
  constructor(backend: Backend, tokens?: SimpleTokens) {
    this.#backend = backend;
    this.tokens = tokens;
    this.#isEnabled = backend.get("auth", AUTH_ENABLED_KEY)?.[0] === 1;
    this.#revision = openAuthRevision(backend);
  }

  /** Whether requests need a user. Asked for each of them. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Switches users on. It is no change of them: the revision stays. */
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

  /** In whose name a member asks for what nobody asked it for, such as the end of a lease: it may do everything. */
  get ofMembers(): { readonly user: string; readonly authRevision: number } {
    return this.#isEnabled ? { user: ROOT, authRevision: this.#revision } : NOBODY;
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

  /** Adds users or puts them in the place of those of the same name, as one change. */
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

  /** Whose simple token it is. The password is compared too, because a snapshot skips the entries that revoke tokens. */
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

  /** Whoever asks may name what nobody can be called. */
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

/** The name of a user or role. etcd 3.5 takes any bytes for one; those that are no text are shown byte by byte. */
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

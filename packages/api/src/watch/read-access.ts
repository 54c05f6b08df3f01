/**
 * Decides whether a call that stays open, such as a watch, may still read keys. Its token cannot decide that: a token
 * expires, and a signed one is outdated by any change of a role. So we remember the user, and ask for that user's
 * current permissions before each response.
 *
 * A member applies entries in order. So when it has an event, it has also applied every withdrawal before that event.
 */
import type { Access } from "@quorate/machine";
import type { KeyRange } from "@quorate/mvcc";
import type { Client } from "../call/call.ts";
import type { EtcdServer } from "../etcd-server.ts";

export class ReadAccess {
  readonly #server: Pick<EtcdServer, "machine">;
  /** It is empty for an anonymous caller. */
  readonly #user: string;
  /** The user's permissions when the call last had access. It is undefined unless the caller has logged in. */
  #login: Access | undefined;
  readonly #admittedPassword: number | undefined;
  /** A watch under /kv/ ends with its password. The others continue, because they belong to long-running programs. */
  readonly #endsWithPassword: boolean;

  /** @param client has just passed the gates. They identify nobody while auth is disabled. */
  constructor(server: Pick<EtcdServer, "machine">, { caller, credentials, origin }: Client) {
    const hasToken = credentials.token !== undefined;
    this.#server = server;
    this.#user = hasToken ? caller.user : (credentials.commonName ?? "");
    this.#login = hasToken ? server.machine.parts.auth.accessOf(this.#user) : undefined;
    this.#admittedPassword = this.#login?.passwordStamp;
    this.#endsWithPassword = origin?.front === "rest";
  }

  /** Whether the user had another password at the login, as far as `permits` has seen. */
  get hasNewPassword(): boolean {
    return this.#login?.passwordStamp !== this.#admittedPassword;
  }

  permits(range: KeyRange): boolean {
    const { auth } = this.#server.machine.parts;
    if (!auth.isEnabled) return true;
    const access = auth.accessOf(this.#user);
    if (access === undefined || !this.#isSameUser(access)) return false;
    if (this.#endsWithPassword && this.hasNewPassword) return false;
    return access.isRoot || access.reads.covers(range);
  }

  /** Returns false if the user who logged in was deleted, and another one has got the name. */
  #isSameUser(access: Access): boolean {
    const login = this.#login;
    if (login === undefined || login === access) return true;
    if (access.firstPasswordStamp !== login.firstPasswordStamp && access.passwordStamp !== login.passwordStamp)
      return false;
    this.#login = access;
    return true;
  }
}

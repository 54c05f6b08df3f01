/**
 * Identifies the caller while auth is enabled: by its token, or else by the common name of its certificate. Tokens are
 * etcd's simple tokens, which the machine stores, or signed ones.
 */
import { type Caller, NOBODY } from "@quorate/host";
import type { Login, Machine } from "@quorate/machine";
import type { Call, Client } from "../call/call.ts";
import type { EtcdServer } from "../etcd-server.ts";

const MAX_INDEX_DIGITS = 15;
const ZERO = 0x30;

/** Receives the caller, or undefined if the token is invalid. */
type Found = (caller: Caller | undefined) => void;

/** The user that a certificate names. Its auth revision is always the current one. */
class KnownUser implements Caller {
  readonly user: string;
  readonly #server: { readonly machine: Machine };

  constructor(user: string, server: { readonly machine: Machine }) {
    this.user = user;
    this.#server = server;
  }

  get authRevision(): number {
    return this.#server.machine.parts.auth.revision;
  }
}

/**
 * A user who logged in with a simple token. The auth revision may change while a call waits, and an old revision would
 * make the call fail. So `authRevision` returns the current revision for as long as the login is valid.
 */
class LoggedInUser implements Caller {
  readonly user: string;
  readonly passwordStamp: number;
  readonly #server: { readonly machine: Machine };
  #revision: number;

  constructor({ user, passwordStamp }: Login, server: { readonly machine: Machine }) {
    this.user = user;
    this.passwordStamp = passwordStamp;
    this.#server = server;
    this.#revision = server.machine.parts.auth.revision;
  }

  get authRevision(): number {
    const { auth } = this.#server.machine.parts;
    if (this.#revision !== auth.revision && auth.isCurrent(this)) this.#revision = auth.revision;
    return this.#revision;
  }
}

/** Keeps the simple token of a long call from expiring until the call has ended. */
export function keepLoggedIn({ machine }: EtcdServer, call: Pick<Call<never, unknown>, "client" | "isFinished">): void {
  const { token } = call.client.credentials;
  if (token !== undefined) machine.parts.auth.tokens?.keepAlive(token, call);
}

export class Identities {
  readonly #server: EtcdServer;

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  /** Whether auth is enabled. */
  get areAsked(): boolean {
    return this.#server.machine.parts.auth.isEnabled;
  }

  /** Identifies the caller, synchronously if possible. */
  identify({ credentials, caller }: Client, found: Found): void {
    if (!this.areAsked) return found(caller);
    const { token, commonName } = credentials;
    if (token !== undefined) this.#holderOf(token, found);
    else found(commonName === undefined ? NOBODY : new KnownUser(commonName, this.#server));
  }

  /** Checks whether a token is still valid at the current auth revision. */
  confirm(token: string, found: (isGood: boolean) => void): void {
    this.#holderOf(token, (caller) => {
      found(caller !== undefined && caller.authRevision >= this.#server.machine.parts.auth.revision);
    });
  }

  #holderOf(token: string, found: Found): void {
    const { signedTokens } = this.#server;
    if (signedTokens !== undefined) return signedTokens.verify(token, found);
    const index = indexOf(token);
    if (index === undefined) return found(undefined);
    const look = (): void => {
      const login = this.#server.machine.parts.auth.useToken(token);
      found(login === undefined ? undefined : new LoggedInUser(login, this.#server));
    };
    if (index <= this.#server.raft.appliedIndex) return look();
    // Another member issued the token, and this one has not applied its entry yet.
    this.#server.whenApplied(this.#server.limits.requestTimeoutMs, look, index);
  }
}

/** Returns the index of the log entry that issued a simple token. The token's suffix is that index minus one. */
function indexOf(token: string): number | undefined {
  // This runs for every request, and a regular expression takes several times as long.
  const start = token.indexOf(".") + 1;
  if (start === 0 || start === token.length || token.length - start > MAX_INDEX_DIGITS) return undefined;
  let index = 0;
  for (let i = start; i < token.length; i++) {
    const digit = token.charCodeAt(i) - ZERO;
    if (digit < 0 || digit > 9) return undefined;
    index = 10 * index + digit;
  }
  return index + 1;
}

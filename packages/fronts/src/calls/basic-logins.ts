/**
 * HTTP Basic authentication, as sent by `curl --user`. Checking a password is slow by design. So only a user's first
 * request logs in. Later requests reuse the token from that login for as long as the token is valid.
 */
import { type Digest, MessageCall, NO_CREDENTIALS, type Origin, SharedWork, StatusCode } from "@quorate/api";
import { base64Decode, type Cancel, decodeUtf8 } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import { AuthService, decodeAuthenticateResponse, encodeAuthenticateRequest, encodeUtf8 } from "@quorate/proto";
import type { HttpMethods } from "./http-call.ts";

/** The maximum number of cached tokens. Beyond it, the least recently used token is evicted. */
const MAX_LOGINS = 1_000;

const BASIC = /^Basic +([A-Za-z0-9+/]+={0,2}) *$/i;

export type LoginOutcome =
  | { readonly kind: "token"; readonly token: string }
  | { readonly kind: "failed"; readonly code: StatusCode; readonly message: string };

type Found = (outcome: LoginOutcome) => void;

export type BasicUser = { readonly name: string; readonly password: string; readonly origin?: Origin | undefined };

export class BasicLogins {
  readonly #methods: HttpMethods;
  readonly #newSha256: () => Digest;
  /**
   * Tokens keyed by a digest of name and password, with the most recently used last. Failed logins are not cached, so
   * they cannot evict valid tokens.
   */
  readonly #tokens = new Map<string, string>();
  readonly #pending = new SharedWork<LoginOutcome>();

  constructor(methods: HttpMethods, newSha256: () => Digest) {
    this.#methods = methods;
    this.#newSha256 = newSha256;
  }

  /** Finds a token for the user, in the cache or by logging in. Returns a function that cancels the login. */
  logIn(user: BasicUser, found: Found): Cancel {
    const digest = this.#newSha256();
    digest.update(encodeUtf8(`${user.name}:${user.password}`));
    const id = digest.digest().toHex();
    const token = this.#tokens.get(id);
    if (token === undefined) return this.#begin(id, user, found);
    this.#remember(id, token);
    let isWanted = true;
    let cancel: Cancel | undefined;
    this.#methods.identities.confirm(token, (isGood) => {
      if (!isWanted) return;
      if (isGood) return found({ kind: "token", token });
      // Remove only the invalid token. Another request may already have replaced it with a new one.
      if (this.#tokens.get(id) === token) this.#tokens.delete(id);
      cancel = this.logIn(user, found);
    });
    return () => {
      isWanted = false;
      cancel?.();
    };
  }

  #begin(id: string, user: BasicUser, found: Found): Cancel {
    const start = (done: Found): Cancel =>
      this.#authenticate(user, (outcome) => {
        if (outcome.kind === "token") this.#remember(id, outcome.token);
        done(outcome);
      });
    // Concurrent requests share one login only if they come from the same client address. A login can be throttled
    // because of earlier failures from its address, and that must not delay the same user at another address.
    return this.#pending.join(`${id} ${user.origin?.address}`, start, found);
  }

  #remember(id: string, token: string): void {
    this.#tokens.delete(id);
    this.#tokens.set(id, token);
    const [oldest] = this.#tokens.keys();
    if (this.#tokens.size > MAX_LOGINS && oldest !== undefined) this.#tokens.delete(oldest);
  }

  #authenticate(user: BasicUser, found: Found): Cancel {
    const method = this.#methods.find(AuthService.authenticate.path);
    if (method === undefined) {
      found({ kind: "failed", code: StatusCode.Unimplemented, message: "authentication is not available" });
      return () => {};
    }
    let token = "";
    const sink = {
      message: (bytes: Uint8Array) => {
        token = decodeAuthenticateResponse(bytes).token;
      },
      end: (code: StatusCode, message: string) => {
        found(code === StatusCode.OK ? { kind: "token", token } : { kind: "failed", code, message });
      },
      queuedBytes: () => 0,
    };
    const client = {
      caller: NOBODY,
      credentials: NO_CREDENTIALS,
      apiVersion: "unknown",
      wantsLeader: false,
      origin: user.origin,
    };
    const call = new MessageCall(method, sink, { client, maxQueuedBytes: Number.POSITIVE_INFINITY });
    call.take(encodeAuthenticateRequest(user));
    return () => call.cancel();
  }
}

/** Parses an Authorization header. Returns undefined unless it holds Basic credentials. */
export function basicUserOf(authorization = ""): BasicUser | undefined {
  const bytes = base64Decode(BASIC.exec(authorization)?.[1] ?? "");
  const text = bytes && decodeUtf8(bytes);
  const colon = text?.indexOf(":") ?? -1;
  return text === undefined || colon < 0 ? undefined : { name: text.slice(0, colon), password: text.slice(colon + 1) };
}

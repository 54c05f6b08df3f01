/** The options of `connect` that every runtime has, checked and turned into those of the core. */
import { type Bytes, checkOptions } from "./bytes.ts";
import type { CoreOptions } from "./core/client-core.ts";
import type { EndpointStatus } from "./core/endpoint.ts";
import { invalidArgument } from "./core/errors.ts";
import type { Credentials } from "./core/login.ts";
import type { SyncOptions } from "./core/sync.ts";
import { endpointUrl } from "./core/urls.ts";
import { checkTimeout } from "./scope.ts";

export type ClientOptions = {
  /**
   * `host:port`, or a URL with `http`, `https`, `unix` or `unixs`. A string may list several. Default: 127.0.0.1:2379.
   */
  readonly endpoints?: string | readonly string[] | undefined;
  /** With `password`. The client logs in, and again whenever its token expires. */
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** A token to send instead, such as a JWT. It is not renewed. */
  readonly token?: string | undefined;
  /** A prefix for all keys. */
  readonly namespace?: Bytes | undefined;
  /** For a call with all its retries. Default: 10 s. */
  readonly timeoutMs?: number | undefined;
  /** How long `connect` waits for a first endpoint, and how long a connection attempt may take. Default: 5 s. */
  readonly connectTimeoutMs?: number | undefined;
  /**
   * `connect` and calls fail as soon as each endpoint is down or has failed the call, instead of waiting for one to
   * recover. For commands and health checks. Watches still wait.
   */
  readonly failFast?: boolean | undefined;
  /**
   * Whether the client follows the member list. By default it adds the other voters if one of `endpoints` is an address
   * that a member advertises. `true` always replaces `endpoints` with the advertised addresses, and `false` never does.
   */
  readonly sync?: boolean | undefined;
  /** Default: 30 s. */
  readonly syncIntervalMs?: number | undefined;
  /**
   * Called when an endpoint becomes ready, stops responding, fails a connection attempt, or is found to be a learner.
   */
  readonly onEndpointChange?: ((status: EndpointStatus) => void) | undefined;
  /** Cancels `connect`. */
  readonly signal?: AbortSignal | undefined;
};

const OPTIONS: readonly (keyof ClientOptions)[] = [
  "endpoints",
  "user",
  "password",
  "token",
  "namespace",
  "timeoutMs",
  "connectTimeoutMs",
  "failFast",
  "sync",
  "syncIntervalMs",
  "onEndpointChange",
  "signal",
];
const DEFAULT_ENDPOINT = "127.0.0.1:2379";
/** Longer than the 7 s after which a member reports a timeout itself. */
const DEFAULT_TIMEOUT_MS = 10_000;
const DEFAULT_SYNC_INTERVAL_MS = 30_000;
export const DEFAULT_CONNECT_TIMEOUT_MS = 5_000;

/** `isTls`: endpoints without a scheme use TLS. `more`: the names of the runtime's own options. */
export function coreOptionsOf(options: ClientOptions, isTls: boolean, more: readonly string[]): CoreOptions {
  checkOptions(options, OPTIONS, more);
  const { endpoints = DEFAULT_ENDPOINT, onEndpointChange } = options;
  return {
    endpoints: endpointsOf(endpoints, isTls),
    credentials: credentialsOf(options),
    timeoutMs: checkTimeout(options.timeoutMs) ?? DEFAULT_TIMEOUT_MS,
    sync: syncOf(options),
    dialTimeoutMs: checkTimeout(options.connectTimeoutMs, "connectTimeoutMs"),
    failsFast: options.failFast === true,
    onEndpointChange: deferred(onEndpointChange),
  };
}

export function endpointsOf(endpoints: string | readonly string[], isTls: boolean): string[] {
  const texts = typeof endpoints === "string" ? endpoints.split(",") : endpoints;
  if (!Array.isArray(texts) || texts.length === 0 || texts.some((text) => typeof text !== "string"))
    throw invalidArgument('endpoints must be one or more strings, such as ["127.0.0.1:2379"]');
  return texts.map((text: string) => endpointUrl(text, isTls));
}

/** Calls the listener in a microtask, so that an exception of the user's code cannot reach the connection. */
export function deferred(listener: ClientOptions["onEndpointChange"]): CoreOptions["onEndpointChange"] {
  return listener && ((status) => queueMicrotask(() => listener(status)));
}

function credentialsOf({ user, password, token }: ClientOptions): Credentials {
  if (user === undefined && password === undefined) {
    if (token === undefined) return { kind: "none" };
    if (typeof token !== "string" || !/^[\x21-\x7e]+$/.test(token)) throw invalidArgument("the token is malformed");
    return { kind: "token", token };
  }
  if (token !== undefined) throw invalidArgument("give either a user and a password, or a token");
  if (typeof user !== "string" || user === "" || typeof password !== "string")
    throw invalidArgument("a user needs a name and a password");
  return { kind: "password", user, password };
}

function syncOf({ sync, syncIntervalMs }: ClientOptions): SyncOptions | undefined {
  const intervalMs = checkTimeout(syncIntervalMs, "syncIntervalMs") ?? DEFAULT_SYNC_INTERVAL_MS;
  return sync === false ? undefined : { intervalMs, mode: sync === true ? "replace" : "extend" };
}

/** Validates the options of `connect` that all runtimes share, and converts them to `CoreOptions`. */
import { messageOf } from "@quorate/base";
import { type Bytes, checkText, checkTimeout } from "../bytes.ts";
import type { CoreOptions } from "../core/client-core.ts";
import type { EndpointStatus } from "../core/endpoints/endpoint.ts";
import type { Credentials, Secret } from "../core/endpoints/login.ts";
import type { SyncOptions } from "../core/endpoints/sync.ts";
import { endpointUrl } from "../core/endpoints/urls.ts";
import { ClientError, invalidArgument } from "../core/errors.ts";
import { delay, ignore, type Operation, type Result, race } from "../core/task.ts";
import { bound } from "../observe/context.ts";
import { deferred } from "../scope.ts";
import { realHost } from "./host.ts";

/** A password or token. If it is a function, it is called for each login, so that the secret can be rotated. */
export type SecretOption = string | (() => string | Promise<string>);

export type ClientOptions = {
  /**
   * Each endpoint is `host:port`, or a URL with the scheme `http`, `https`, `unix` or `unixs`. A string may list
   * several endpoints, separated by commas. Default: 127.0.0.1:2379.
   */
  readonly endpoints?: string | readonly string[] | undefined;
  /** The user to log in as, which also requires `password`. The client logs in again whenever its token expires. */
  readonly user?: string | undefined;
  readonly password?: SecretOption | undefined;
  /**
   * A token, such as a JWT, to use instead of a password. If this is a function, it is called again whenever the
   * cluster rejects the token.
   */
  readonly token?: SecretOption | undefined;
  /** A prefix for all keys. */
  readonly namespace?: Bytes | undefined;
  /**
   * The timeout of each request, including all its retries. A call may consist of several requests, and its own
   * `timeoutMs` limits them together. Default: 10 s.
   */
  readonly timeoutMs?: number | undefined;
  /** How long `connect` waits for a first endpoint, and how long a connection attempt may take. Default: 5 s. */
  readonly connectTimeoutMs?: number | undefined;
  /**
   * By default, `connect` and calls wait for endpoints to recover. With this option, they fail once every endpoint is
   * either down or has been tried. This suits command-line tools and health checks. Watches still wait.
   */
  readonly failFast?: boolean | undefined;
  /**
   * Sends reads and watches to read replicas, and falls back on voters while no replica is healthy. If `endpoints`
   * includes replicas, only those are used. Otherwise the client finds the replicas in the member list.
   */
  readonly preferReplicas?: boolean | undefined;
  /**
   * Whether the client updates its endpoints from the member list. `true` replaces `endpoints` with the members'
   * advertised addresses, and `false` keeps `endpoints` unchanged. By default the client adds the other voters,
   * provided that one of `endpoints` is an advertised address.
   *
   * Without `preferReplicas`, a client whose endpoints are all read replicas keeps those endpoints.
   */
  readonly sync?: boolean | undefined;
  /** How often the member list is read. Default: 30 s. */
  readonly syncIntervalMs?: number | undefined;
  /**
   * Called when an endpoint becomes ready, stops responding, fails a connection attempt, or is found to be a learner.
   */
  readonly onEndpointChange?: ((status: EndpointStatus) => void) | undefined;
  /**
   * The module `@opentelemetry/api`. With it, the client makes spans for calls and jobs, records the durations of
   * calls, and sends `traceparent`.
   */
  readonly openTelemetry?: { readonly trace: object; readonly context: object; readonly metrics: object } | undefined;
  /** Cancels `connect`. */
  readonly signal?: AbortSignal | undefined;
};

export const CLIENT_OPTIONS = [
  "endpoints",
  "user",
  "password",
  "token",
  "namespace",
  "timeoutMs",
  "connectTimeoutMs",
  "failFast",
  "preferReplicas",
  "sync",
  "syncIntervalMs",
  "onEndpointChange",
  "openTelemetry",
  "signal",
] as const;
const DEFAULT_ENDPOINT = "127.0.0.1:2379";
/** The default is longer than the 7 s after which a member reports a timeout itself. */
const DEFAULT_TIMEOUT_MS = 10_000;
const DEFAULT_SYNC_INTERVAL_MS = 30_000;
export const DEFAULT_CONNECT_TIMEOUT_MS = 5_000;

/**
 * @param isTls whether endpoints without a scheme use TLS.
 */
export function coreOptionsOf(options: ClientOptions, isTls: boolean): CoreOptions {
  const { endpoints = DEFAULT_ENDPOINT, onEndpointChange } = options;
  const timeoutMs = checkTimeout(options.timeoutMs) ?? DEFAULT_TIMEOUT_MS;
  return {
    endpoints: endpointsOf(endpoints, isTls),
    credentials: credentialsOf(options, timeoutMs),
    timeoutMs,
    sync: syncOf(options),
    dialTimeoutMs: checkTimeout(options.connectTimeoutMs, "connectTimeoutMs"),
    failsFast: options.failFast === true,
    preferReplicas: options.preferReplicas === true,
    onEndpointChange: deferred(onEndpointChange, "onEndpointChange"),
  };
}

export function endpointsOf(endpoints: string | readonly string[], isTls: boolean): string[] {
  const texts = typeof endpoints === "string" ? endpoints.split(",") : endpoints;
  if (!Array.isArray(texts) || texts.length === 0 || texts.some((text) => typeof text !== "string"))
    throw invalidArgument('endpoints must be one or more strings, such as ["127.0.0.1:2379"]');
  return texts.map((text: string) => endpointUrl(text, isTls));
}

function credentialsOf({ user, password, token }: ClientOptions, timeoutMs: number): Credentials {
  if (user === undefined && password === undefined)
    return token === undefined ? { kind: "none" } : { kind: "token", token: secretOf(token, "token", timeoutMs) };
  if (token !== undefined) throw invalidArgument("give either a user and a password, or a token");
  if (typeof user !== "string" || user === "" || password === undefined)
    throw invalidArgument("a user needs a name and a password");
  return { kind: "password", user: checkText(user, "user"), password: secretOf(password, "password", timeoutMs) };
}

function secretOf(given: SecretOption, what: "password" | "token", timeoutMs: number): Secret {
  if (typeof given !== "function") return checkSecret(given, what);
  const failed = (why: string, cause?: unknown): Result<string> => ({
    error: new ClientError("Unauthenticated", `the function for the ${what} has failed: ${why}`, { cause }),
  });
  const ask = bound(given);
  const asked: Operation<string> = (done) => {
    Promise.resolve()
      .then(async () => checkSecret(await ask(), what))
      .then(
        (value) => done({ value }),
        (cause: unknown) => done(failed(messageOf(cause), cause)),
      );
    // There is nothing to cancel, because `race` ignores a late result.
    return ignore;
  };
  return race(asked, (done) => delay(realHost, timeoutMs)(() => done(failed(`no result within ${timeoutMs} ms`))));
}

function checkSecret(secret: string, what: "password" | "token"): string {
  if (typeof secret !== "string") throw invalidArgument(`the ${what} must be a string`);
  if (what === "token" && !/^[\x21-\x7e]+$/.test(secret)) throw invalidArgument("the token is malformed");
  return checkText(secret, what);
}

function syncOf({ sync, syncIntervalMs }: ClientOptions): SyncOptions | undefined {
  const intervalMs = checkTimeout(syncIntervalMs, "syncIntervalMs") ?? DEFAULT_SYNC_INTERVAL_MS;
  return sync === false ? undefined : { intervalMs, mode: sync === true ? "replace" : "extend" };
}

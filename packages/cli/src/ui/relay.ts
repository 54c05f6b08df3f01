/**
 * Forwards the calls of the JSON gateway of `quorate ui` to the cluster over gRPC. Every call runs as the user given on
 * the command line. Credentials from the browser are ignored.
 */
import { messageOf, StatusCode } from "@quorate/base";
import { type ClientCore, ClientError, type Result } from "@quorate/client";
import type { GatewayMethods } from "@quorate/fronts";
import {
  DashboardService,
  kindOf,
  LoadService,
  type Method,
  traitsOf,
  WarningsService,
  type WatchRequest,
  WatchService,
} from "@quorate/proto";
import { ALL_SERVICES } from "@quorate/telemetry";
import type { Upstream } from "./upstream.ts";

export type RelayDeps = {
  readonly upstream: Upstream;
  readonly isReadOnly: boolean;
  /** The timeout of each call. By default a call runs until the dashboard cancels it, for at most a day. */
  readonly timeoutMs: number | undefined;
};

type Served = NonNullable<ReturnType<GatewayMethods["find"]>>;
type Call = Parameters<NonNullable<Served["onCall"]>>[0];
type AnyMethod = Method<unknown, unknown>;
type Status = { readonly code: Parameters<Call["fail"]>[0]; readonly message: string };

/**
 * The default timeout of a call. It must be finite: if a member is down, the client fails calls that have a deadline at
 * once, but keeps other calls waiting.
 */
const LONGEST_CALL_MS = 24 * 3_600_000;
/**
 * The dashboard cannot send watch progress requests, so the relay sends them at this interval. Their responses let the
 * dashboard finish reading a key's history sooner.
 */
const PROGRESS_INTERVAL_MS = 250;
const READ_ONLY = "quorate ui runs with --read-only";
/** The dashboard's client recognizes this proxy error text, and concludes that a write was not applied. */
const NOT_SENT = "there is no connection available";

export function relayedMethods(deps: RelayDeps): GatewayMethods {
  const methods = [...ALL_SERVICES, DashboardService, LoadService, WarningsService].flatMap(
    (service) => Object.values(service) as AnyMethod[],
  );
  const find = (path: string): Served | undefined => {
    const definition = methods.find((method) => method.path === path);
    if (definition === undefined) return undefined;
    if (path === WatchService.watch.path)
      return { definition, onRequest: undefined, onCall: (call) => relayWatch(deps.upstream.member.core, call) };
    // Apart from Watch, the only client-streaming method is LeaseKeepAlive, which the dashboard never calls.
    if (definition.isClientStreaming) return undefined;
    return { definition, onCall: undefined, onRequest: (request, call) => relay(deps, definition, request, call) };
  };
  return { find, identities: { areAsked: false } };
}

function relay({ upstream, isReadOnly, timeoutMs }: RelayDeps, method: AnyMethod, request: unknown, call: Call): void {
  const { core } = upstream.member;
  if (isReadOnly && (kindOf(method.path, request) === "write" || traitsOf(method.path)?.hasEffect))
    return call.fail(StatusCode.FailedPrecondition, READ_ONLY);
  const ended = (result: Result<unknown>): void => {
    if (result.error !== undefined) fail(call, result.error);
    else if (method.isServerStreaming) call.end();
    else call.respond(result.value);
  };
  if (!method.isServerStreaming) {
    call.onCancel = core.call(method, request, { timeoutMs: timeoutMs ?? LONGEST_CALL_MS })(ended);
    return;
  }
  const onMessage = (response: unknown): void => void (call.write(response) || stream.pause());
  const stream = core.download(method, request, { onMessage, onEnd: ended });
  call.onDrain = () => stream.resume();
  call.onCancel = () => stream.close();
}

/** Relays one watch. The dashboard opens a separate call for each watch, so only the first create request counts. */
function relayWatch(core: ClientCore, call: Call): void {
  call.onCancel = () => {};
  call.onMessage = (message) => {
    const { requestUnion } = message as WatchRequest;
    if (requestUnion?.kind !== "createRequest") return;
    call.onMessage = () => {};
    const watch = core.watch(requestUnion.value, {
      progressIntervalMs: PROGRESS_INTERVAL_MS,
      onEvents: () => {},
      onError: (error) => fail(call, error),
      onResponse: (response) => {
        // Forward a cancellation only if a compaction caused it. Our client handles other causes, such as an expired
        // token, by resuming the watch or calling `onError`.
        const isInterrupted = response.canceled && response.compactRevision === 0;
        if (!isInterrupted && !call.write(response)) watch.pause();
      },
    });
    call.onDrain = () => watch.resume();
    call.onCancel = () => watch.close();
  };
}

function fail(call: Call, error: unknown): void {
  const { code, message } = statusOf(error);
  call.fail(code, message);
}

/**
 * Converts a client error to a gRPC status. The member's original status is used if there is one, so that the dashboard
 * behaves as if it were connected directly.
 */
export function statusOf(error: unknown): Status {
  const message = messageOf(error);
  if (!(error instanceof ClientError)) return { code: StatusCode.Internal, message };
  // Use another code, because the dashboard takes Unauthenticated to mean that its access code is wrong.
  if (error.code === "Unauthenticated" || error.code === "AuthFailed")
    return { code: StatusCode.FailedPrecondition, message: `start quorate ui again, with a valid login (${message})` };
  let { cause } = error;
  while (cause instanceof Error) cause = cause.cause;
  if (typeof cause === "object" && cause !== null) return cause as Status;
  if (error.reason === "Timeout") return { code: StatusCode.DeadlineExceeded, message };
  if (error.code === "Unavailable") return { code: StatusCode.Unavailable, message: `${NOT_SENT}: ${message}` };
  return { code: StatusCode.Unknown, message };
}

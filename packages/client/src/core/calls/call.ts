/**
 * Starts a request. There are four ways to send a request, and all use the retry loop in `repeat.ts`:
 *
 * - `ordinary` makes one attempt at a time. It is the only way that respects the limit on calls in flight.
 * - `overlapping` adds an attempt whenever the response is overdue. The wait doubles with each attempt.
 * - `renew`, in `renewal.ts`, renews a lease. Its attempts also overlap, but they start at a fixed interval.
 * - `logIn` makes one attempt at a time, and sends no auth token.
 */
import { AuthService, kindOf, LeaseService } from "@quorate/proto";
import type { RpcMethod } from "../ports.ts";
import { renew } from "../renewal.ts";
import type { Task } from "../task.ts";
import { Place } from "./call-window.ts";
import { LateAttempts } from "./late-attempts.ts";
import type { Call, CallDeps, RequestOptions } from "./pending-call.ts";
import { isRepeatable, repeat } from "./repeat.ts";
import { Retries, type Route } from "./retries.ts";
import { send } from "./send.ts";

export type { CallDeps, RequestOptions } from "./pending-call.ts";

/** Returns the task that sends a request, with retries. The timeout starts now, even if the task is run later. */
export function call<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  options: RequestOptions,
): Task<Res> {
  const { timeoutMs = deps.timeoutMs, attemptMs, isPartOfWrite } = options;
  const { path } = method;
  const kind = kindOf(path, request);
  const isLogin = path === AuthService.authenticate.path;
  const isRead = kind !== "write" && !isPartOfWrite && path.startsWith("/etcdserverpb.KV/");
  const retries = new Retries(deps, { isLocal: kind === "local", isRead, isAnonymous: isLogin, timeoutMs });
  const started = { deps, method, request, options, kind, retries };
  if (isLogin) return logIn(started);
  if (attemptMs === undefined) return ordinary(started);
  return path === LeaseService.leaseKeepAlive.path ? renew(started, attemptMs) : overlapping(started, attemptMs);
}

function* ordinary<Req, Res>(call: Call<Req, Res>): Task<Res> {
  const { deps, retries } = call;
  if (mustAwaitWatches(call)) yield* retries.wait(deps.barrier.passed);
  if (!deps.window.tryEnter()) yield* retries.wait(deps.window.entered);
  const place = new Place(deps.window);
  // If the member stops responding, a request that is safe to repeat is cancelled and sent to another member. Any other
  // request must keep waiting for its response. Such a request stops counting as in flight, so that it does not block
  // new calls to the healthy members.
  const sending = { onLeave: isRepeatable(call) ? ("cancel" as const) : place.leave };
  try {
    return yield* repeat(call, (route) => send(call, route, sending));
  } finally {
    place.leave();
  }
}

/**
 * Sends a further attempt when a response is overdue, without cancelling the earlier attempts. Locks and queues use
 * this path. It ignores the limit on calls in flight, because their requests must not wait behind a burst of other
 * calls.
 */
function* overlapping<Req, Res>(call: Call<Req, Res>, firstMs: number): Task<Res> {
  const { deps, retries } = call;
  if (mustAwaitWatches(call)) yield* retries.wait(deps.barrier.passed);
  const late = new LateAttempts(call);
  return yield* late.repeat((route) => late.limit(send(call, route, {}), route, firstMs * 2 ** late.timeouts));
}

/** Sends a login. It ignores the limit on calls in flight, because all of those calls may be waiting for the token. */
function* logIn<Req, Res>(call: Call<Req, Res>): Task<Res> {
  let last!: Route;
  const response = yield* repeat(call, (route) => {
    last = route;
    return send(call, route, { onLeave: "cancel" });
  });
  // A request whose token was rejected is retried after this login. Send it to the member that has just answered,
  // because plain round-robin could pick the same unresponsive member after every login.
  call.deps.pool.turnTo(last.endpoint);
  return response;
}

function mustAwaitWatches<Req, Res>({ kind, deps }: Call<Req, Res>): boolean {
  return kind === "write" && !deps.barrier.isClear;
}

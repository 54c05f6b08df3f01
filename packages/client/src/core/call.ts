/**
 * Starts a request on the path that suits it. The paths share the loop in `repeat.ts`.
 *
 *     path         waits behind other calls  its attempts
 *     ordinary     yes                       follow each other
 *     overlapping  no                        overlap, at intervals that double
 *     renewal      no                        overlap, at a fixed interval (`renewal.ts`)
 *     login        no                        follow each other, and have no token
 */
import { AuthService, kindOf, LeaseService } from "@quorate/proto";
import { Place } from "./call-window.ts";
import { LateAttempts } from "./late-attempts.ts";
import type { Call, CallDeps, RequestOptions } from "./pending-call.ts";
import type { RpcMethod } from "./ports.ts";
import { renew } from "./renewal.ts";
import { isRepeatable, repeat } from "./repeat.ts";
import { Retries, type Route } from "./retries.ts";
import { send } from "./send.ts";
import type { Task } from "./task.ts";

export type { CallDeps, RequestOptions } from "./pending-call.ts";

/** The request's time begins to run at once. */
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
  // A write must wait for a member that has stopped responding, but other members can serve further calls meanwhile.
  const sending = { onLeave: isRepeatable(call) ? ("cancel" as const) : place.leave };
  try {
    return yield* repeat(call, (route) => send(call, route, sending));
  } finally {
    place.leave();
  }
}

/** The steps of locks and queues take this path. They must not wait behind a burst of other calls. */
function* overlapping<Req, Res>(call: Call<Req, Res>, firstMs: number): Task<Res> {
  const { deps, retries } = call;
  if (mustAwaitWatches(call)) yield* retries.wait(deps.barrier.passed);
  const late = new LateAttempts(call);
  return yield* late.repeat((route) => late.limit(send(call, route, {}), route, firstMs * 2 ** late.timeouts));
}

/** A login takes no place in the window, because the calls that fill it may be waiting for the token. */
function* logIn<Req, Res>(call: Call<Req, Res>): Task<Res> {
  let last!: Route;
  const response = yield* repeat(call, (route) => {
    last = route;
    return send(call, route, { onLeave: "cancel" });
  });
  // If a rejection, the login and the retry each took a turn, every retry could go to the same hanging member.
  call.deps.pool.turnTo(last.endpoint);
  return response;
}

function mustAwaitWatches<Req, Res>({ kind, deps }: Call<Req, Res>): boolean {
  return kind === "write" && !deps.barrier.isClear;
}

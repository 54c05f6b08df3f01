/**
 * One request, sent until it succeeds, fails for good, or its time is up. A read is repeated after any transient
 * failure. A write is repeated only if it certainly had no effect; otherwise it ends with OutcomeUnknown.
 */
import { StatusCode } from "@quorate/base";
import { kindOf } from "@quorate/proto";
import type { CallWindow } from "./call-window.ts";
import { ClientError, outcomeUnknown } from "./errors.ts";
import { classify } from "./failures.ts";
import type { RpcMethod, UnaryEnd } from "./ports.ts";
import { Retries, type RetryDeps, type Route, timedOut } from "./retries.ts";
import { ignore, type Operation, perform, type Task } from "./task.ts";
import type { WatchBarrier } from "./watch-barrier.ts";

export type RequestOptions = {
  /** For all attempts together. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /**
   * Gives up on a member after this long, and after twice as long the next time. Only for requests that may be
   * repeated.
   */
  readonly attemptMs?: number | undefined;
  /** Applying this write twice is the same as applying it once, so it may be repeated like a read. */
  readonly isIdempotent?: boolean | undefined;
  /** The request depends on earlier reads, when `history.doubts` was this. Otherwise it fails with `ClusterChanged`. */
  readonly doubts?: number | undefined;
  /** Called if an attempt of this write may have been applied, even if a later one succeeds. */
  readonly onUnknown?: (() => void) | undefined;
};

export type CallDeps = RetryDeps & {
  readonly barrier: WatchBarrier;
  readonly window: CallWindow;
  readonly timeoutMs: number;
};

const AUTHENTICATE = "/etcdserverpb.Auth/Authenticate";

export function* call<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  {
    timeoutMs = deps.timeoutMs,
    attemptMs = Number.POSITIVE_INFINITY,
    isIdempotent = false,
    doubts,
    onUnknown,
  }: RequestOptions,
): Task<Res> {
  const { path } = method;
  const kind = kindOf(path, request);
  const isRepeatable = kind !== "write" || isIdempotent;
  const isRead = kind !== "write" && path.startsWith("/etcdserverpb.KV/");
  const retries = new Retries(deps, {
    isLocal: kind === "local",
    isRead,
    isAnonymous: path === AUTHENTICATE,
    timeoutMs,
  });
  // Renewals and the steps of a lock must not wait behind a burst, and the calls of a burst may wait for the login.
  const isUrgent = Number.isFinite(attemptMs) || path === AUTHENTICATE;
  let isInWindow = false;
  const leaveWindow = (): void => {
    if (!isInWindow) return;
    isInWindow = false;
    deps.window.leave();
  };
  let mayHaveApplied = false;
  let limitMs = attemptMs;
  try {
    if (kind === "write" && !deps.barrier.isClear) yield* retries.wait(deps.barrier.passed);
    if (!isUrgent && !deps.window.tryEnter()) yield* retries.wait(deps.window.entered);
    isInWindow = !isUrgent;
    for (;;) {
      const route = yield* retries.route();
      if (doubts !== undefined && doubts !== deps.pool.history.doubts)
        throw new ClientError("ClusterChanged", "the cluster may have been restored or replaced");
      // A request that is sent at its deadline could only end with an unknown outcome.
      if (retries.remainingMs === 0) throw timedOut(timeoutMs);
      const options = { timeoutMs: Math.min(limitMs, retries.remainingMs), isRepeatable, onStuck: leaveWindow };
      const sentMs = deps.pool.slow.sending(path, kind === "write", route.headers);
      const end = yield* perform(send(route, method, request, options));
      deps.pool.slow.ended(path, kind === "write", sentMs, end);
      if (end.kind === "ok") {
        // If a rejection, the login and the retry each took a turn, every retry could go to the same hanging member.
        if (path === AUTHENTICATE) deps.pool.turnTo(route.endpoint);
        return end.response;
      }
      const failure = classify(path, end.status);
      const isTimeout = end.status.code === StatusCode.DeadlineExceeded;
      const error = isTimeout ? timedOut(timeoutMs) : retries.errorOf(failure, end.status.message, end.status);
      mayHaveApplied ||= kind === "write" && failure.mayHaveApplied && !end.isUnsent;
      if (mayHaveApplied) onUnknown?.();
      if (!retries.learn(route, failure) || (mayHaveApplied && !isRepeatable)) throw error;
      if (isTimeout) limitMs *= 2;
      yield* retries.backOff(error);
    }
  } catch (error) {
    throw mayHaveApplied && error instanceof ClientError ? outcomeUnknown(error) : error;
  } finally {
    leaveWindow();
  }
}

type SendOptions = {
  readonly timeoutMs: number;
  /** The attempt does not wait for a member that has stopped responding. */
  readonly isRepeatable: boolean;
  /** Called if it does wait for one, while others could serve further calls. */
  readonly onStuck: () => void;
};

/** One attempt. */
function send<Req, Res>(
  { endpoint, channel, headers }: Route,
  method: RpcMethod<Req, Res>,
  request: Req,
  { timeoutMs, isRepeatable, onStuck }: SendOptions,
): Operation<UnaryEnd<Res>> {
  return (done) => {
    let isOver = false;
    let cancelCall = ignore;
    let untrack = ignore;
    let stay = ignore;
    const finish = (): boolean => {
      if (isOver) return false;
      isOver = true;
      untrack();
      stay();
      return true;
    };
    cancelCall = channel.unary(method, request, { headers, timeoutMs }, (end) => {
      if (!finish()) return;
      if (end.kind === "ok") endpoint.responded();
      done({ value: end });
    });
    if (isOver) return ignore;
    const cancel = (): void => void (finish() && cancelCall());
    untrack = endpoint.trackCall();
    stay = endpoint.onLeave(() => {
      if (!isRepeatable) return onStuck();
      cancel();
      const status = { code: StatusCode.Unavailable, message: `${endpoint.url} does not respond` };
      done({ value: { kind: "failed", status, isUnsent: false } });
    });
    return cancel;
  };
}

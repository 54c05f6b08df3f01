/**
 * One request, sent until it succeeds, fails for good, or its time is up. A read is repeated after any transient
 * failure. A write is repeated only if it certainly had no effect; otherwise it ends with OutcomeUnknown.
 */
import { StatusCode } from "@quorate/base";
import { kindOf } from "@quorate/proto";
import type { CallWindow } from "./call-window.ts";
import { ClientError, outcomeUnknown } from "./errors.ts";
import { classify } from "./failures.ts";
import { LateAttempts } from "./late-attempts.ts";
import type { RpcMethod, UnaryEnd } from "./ports.ts";
import { Retries, type RetryDeps, type Route, timedOut } from "./retries.ts";
import { ignore, type Operation, operationOf, perform, race, type Task } from "./task.ts";
import type { WatchBarrier } from "./watch-barrier.ts";

export type RequestOptions = {
  /** For all attempts together. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /**
   * Sends another attempt after this long, while the earlier ones continue. The time doubles with each, except for the
   * renewal of a lease. Only for requests that may be repeated.
   */
  readonly attemptMs?: number | undefined;
  /** Applying this write twice is the same as applying it once, so it may be repeated like a read. */
  readonly isIdempotent?: boolean | undefined;
  /** The request depends on earlier reads, when `history.doubts` was this. Otherwise it fails with `ClusterChanged`. */
  readonly doubts?: number | undefined;
  /** Called if an attempt of this write may have been applied, even if a later one succeeds. */
  readonly onUnknown?: (() => void) | undefined;
  /** Called before a success, with the time at which the attempt that succeeded was sent. */
  readonly onAnswered?: ((sentMs: number) => void) | undefined;
  /** A write depends on this read, so it goes to a voter even if the client prefers replicas. */
  readonly isPartOfWrite?: boolean | undefined;
};

export type CallDeps = RetryDeps & {
  readonly barrier: WatchBarrier;
  readonly window: CallWindow;
  readonly timeoutMs: number;
};

const AUTHENTICATE = "/etcdserverpb.Auth/Authenticate";
const RENEWAL = "/etcdserverpb.Lease/LeaseKeepAlive";

export function call<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  options: RequestOptions,
): Task<Res> {
  return (options.attemptMs === undefined ? attempts : overlappingAttempts)(deps, method, request, options);
}

function* overlappingAttempts<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  options: RequestOptions,
): Task<Res> {
  const late = new LateAttempts<Res>(deps.host, options.onAnswered);
  return yield* perform(race(late.answered, operationOf(attempts(deps, method, request, options, late))));
}

function* attempts<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  options: RequestOptions,
  late?: LateAttempts<Res>,
): Task<Res> {
  const { timeoutMs = deps.timeoutMs, attemptMs = Number.POSITIVE_INFINITY, isIdempotent = false, doubts } = options;
  const { path } = method;
  const kind = kindOf(path, request);
  const isRepeatable = kind !== "write" || isIdempotent;
  const isRead = kind !== "write" && !options.isPartOfWrite && path.startsWith("/etcdserverpb.KV/");
  const isAnonymous = path === AUTHENTICATE;
  const retries = new Retries(deps, { isLocal: kind === "local", isRead, isAnonymous, timeoutMs });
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
      const { channel } = route;
      const overtakes = path === RENEWAL && late?.isWaitingOn(channel) === true;
      const sending = { timeoutMs: retries.remainingMs, isRepeatable, overtakes, onStuck: leaveWindow };
      const attempt = send(route, method, request, sending);
      const sentMs = deps.pool.slow.sending(path, kind === "write", route.headers);
      const end = yield* perform(late && limitMs < sending.timeoutMs ? late.limit(attempt, channel, limitMs) : attempt);
      deps.pool.slow.ended(path, kind === "write", sentMs, end);
      if (end.kind === "ok") {
        // If a rejection, the login and the retry each took a turn, every retry could go to the same hanging member.
        if (path === AUTHENTICATE) deps.pool.turnTo(route.endpoint);
        options.onAnswered?.(sentMs);
        return end.response;
      }
      const failure = classify(path, end.status);
      const isTimeout = end.status.code === StatusCode.DeadlineExceeded;
      const error = isTimeout ? timedOut(timeoutMs) : retries.errorOf(failure, end.status.message, end.status);
      mayHaveApplied ||= kind === "write" && failure.mayHaveApplied && !end.isUnsent;
      if (mayHaveApplied) options.onUnknown?.();
      if (!retries.learn(route, failure) || (mayHaveApplied && !isRepeatable)) throw error;
      if (isTimeout && path !== RENEWAL) limitMs *= 2;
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
  readonly overtakes: boolean;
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
  { timeoutMs, isRepeatable, overtakes, onStuck }: SendOptions,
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
    cancelCall = channel.unary(method, request, { headers, timeoutMs, overtakes }, (end) => {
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

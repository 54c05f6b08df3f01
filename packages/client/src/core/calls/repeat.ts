/**
 * Sends a request until it succeeds, fails for good, or its time is up. A read is repeated after any transient
 * failure. A write is repeated only if it certainly had no effect; otherwise it ends with OutcomeUnknown.
 */
import { StatusCode } from "@quorate/base";
import { ClientError, outcomeUnknown } from "../errors.ts";
import type { UnaryEnd } from "../ports.ts";
import { type Operation, perform, type Task } from "../task.ts";
import { classify } from "./failures.ts";
import type { Call } from "./pending-call.ts";
import type { Route } from "./retries.ts";

export type Attempt<Res> = Operation<UnaryEnd<Res>>;

export function isRepeatable<Req, Res>({ kind, options }: Call<Req, Res>): boolean {
  return kind !== "write" || options.isIdempotent === true;
}

export function* repeat<Req, Res>(call: Call<Req, Res>, attemptOn: (route: Route) => Attempt<Res>): Task<Res> {
  const { deps, method, options, kind, retries } = call;
  let mayHaveApplied = false;
  try {
    for (;;) {
      const route = yield* retries.route();
      if (options.doubts !== undefined && options.doubts !== deps.pool.history.doubts)
        throw new ClientError("ClusterChanged", "the cluster may have been restored or replaced");
      // A request that is sent at its deadline could only end with an unknown outcome.
      if (retries.remainingMs === 0) throw retries.timedOut();
      const end = yield* perform(attemptOn(route));
      if (end.kind === "ok") return end.response;
      const failure = classify(method.path, end.status);
      const isTimeout = end.status.code === StatusCode.DeadlineExceeded;
      const error = isTimeout ? retries.timedOut() : retries.errorOf(failure, end.status.message, end.status);
      mayHaveApplied ||= kind === "write" && failure.mayHaveApplied && !end.isUnsent;
      if (mayHaveApplied) options.onUnknown?.();
      if (!retries.learn(route, failure) || (mayHaveApplied && !isRepeatable(call))) throw error;
      yield* retries.backOff(error);
      deps.host.observer?.retried(method.path, route.endpoint.url, error);
    }
  } catch (error) {
    throw mayHaveApplied && error instanceof ClientError ? outcomeUnknown(error) : error;
  }
}

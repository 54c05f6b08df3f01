/** Logs the requests that exceed a member's limit or lack a permission, at a limited rate and without their keys. */
import type { OnCallFailed } from "@quorate/fronts";
import { RateLimiter, type StructuredLogger, warnOrCount } from "@quorate/telemetry";

const MAX_LINES = 10;
const PERIOD_MS = 60_000;

/** The errors that a limit causes, each with the flag that sets the limit. */
const LIMITS = [
  [/^etcdserver: too many operations/, "--max-txn-ops"],
  [/^etcdserver: request is too large|^grpc: received message .*larger than max/, "--max-request-bytes"],
] as const;
/** `status` and the dashboard try these methods to find out what their user may see. */
const PROBES = /^\/quoratepb\.|\/(?:Status|AuthStatus|MemberList)$/;

export function refusalLog(logger: StructuredLogger, now: () => number): OnCallFailed {
  const limiter = new RateLimiter(MAX_LINES, PERIOD_MS);
  return ({ method, error, user, address }) => {
    const limit = LIMITS.find(([pattern]) => pattern.test(error))?.[1];
    if (limit === undefined && (error !== "etcdserver: permission denied" || PROBES.test(method))) return;
    const line = limit === undefined ? "denied a request" : "refused a request over a limit";
    const suppressed = limiter.admit(now());
    warnOrCount(logger, suppressed !== undefined, line, { error, limit, method, user, address, suppressed });
  };
}

/** Logs failed logins, at a limited rate. */
import type { OnLoginFailed } from "@quorate/api";
import { RateLimiter, type StructuredLogger, warnOrCount } from "@quorate/telemetry";

const MAX_LINES = 10;
const PERIOD_MS = 60_000;

export function loginLog(logger: StructuredLogger, now: () => number): OnLoginFailed {
  const limiter = new RateLimiter(MAX_LINES, PERIOD_MS);
  return ({ user, address, reason }) => {
    const suppressed = limiter.admit(now());
    warnOrCount(logger, suppressed !== undefined, "failed login", { "remote-addr": address, reason, user, suppressed });
  };
}

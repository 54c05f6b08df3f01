/** Logs failed logins, at a limited rate. */
import type { OnLoginFailed } from "@quorate/api";
import { type StructuredLogger, WarningLimiter, warnOrCount } from "@quorate/telemetry";

const LINE = "failed login";
const MAX_LINES = 10;
const PERIOD_MS = 60_000;

export function loginLog(logger: StructuredLogger, now: () => number): OnLoginFailed {
  const limiter = new WarningLimiter(MAX_LINES, PERIOD_MS);
  return ({ user, address, reason }) => {
    const fields = { "remote-addr": address, reason, user };
    const suppressed = limiter.admit(LINE, fields, now());
    warnOrCount(logger, suppressed !== undefined, LINE, { ...fields, suppressed });
  };
}

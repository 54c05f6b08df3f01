/**
 * Logs the clients that call etcd's v2 API. They get a 404, which many of them retry for ever without saying why. The
 * path is never logged, because it contains a key.
 */
import type { Handler } from "@quorate/http";
import { RateLimiter, type StructuredLogger, warnOrCount } from "@quorate/telemetry";
import { originOf } from "../calls/origin.ts";

const LINE = "a client calls etcd's v2 API, which is not served; switch it to the v3 API";
const PERIOD_MS = 60_000;
const MAX_AGENT = 80;

/** Returns a handler that logs the requests below /v2/, and passes every request on to `handler`. */
export function loggingV2Calls(handler: Handler, logger: Pick<StructuredLogger, "warn" | "countRepeat">): Handler {
  const limiter = new RateLimiter(1, PERIOD_MS);
  return (request, respond) => {
    if (request.path.startsWith("/v2/")) {
      const suppressed = limiter.admit(performance.now());
      const { address } = originOf("rest", request.remote);
      const fields = {
        "remote-addr": address,
        "user-agent": request.header("user-agent")?.slice(0, MAX_AGENT),
        suppressed,
      };
      warnOrCount(logger, suppressed !== undefined, LINE, fields);
    }
    handler(request, respond);
  };
}

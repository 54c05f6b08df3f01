/** Logs rejected connections. Repeats with the same address and cause are skipped, and the log's rate is limited. */

import { type StructuredLogger, WarningLimiter, warnOrCount } from "@quorate/telemetry";
import { LogDeduplicator } from "@quorate/tls";

const MAX_LINES = 10;
const PERIOD_MS = 1_000;

export type RejectionLog = (remoteAddress: string, why: string) => void;

/**
 * Creates the function that logs the rejections of one port.
 * @param port the kind of endpoint, as etcd's message names it.
 * @param now a monotonic clock.
 */
export function rejectionLog(logger: StructuredLogger, port: "client" | "peer", now: () => number): RejectionLog {
  const seen = new LogDeduplicator();
  const limiter = new WarningLimiter(MAX_LINES, PERIOD_MS);
  const line = `rejected connection on ${port} endpoint`;
  return (remoteAddress, why) => {
    const nowMs = now();
    // A dual-stack socket reports IPv4 clients as IPv4-mapped IPv6 addresses.
    const fields = { "remote-addr": remoteAddress.replace(/^::ffff:(?=\d+\.)/, ""), error: why };
    const suppressed = seen.isNews(remoteAddress, why, nowMs) ? limiter.admit(line, fields, nowMs) : undefined;
    warnOrCount(logger, suppressed !== undefined, line, { ...fields, suppressed });
  };
}

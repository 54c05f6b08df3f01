/** Tells of connections that were turned away: each cause once for each address, and never many lines at once, whoever tries again and again. */

import { RateBound, type StructuredLogger } from "@quorate/telemetry";
import { LogDeduplicator } from "@quorate/tls";

const MAX_LINES = 10;
const PERIOD_MS = 1_000;

export type RefusalLines = (remoteAddress: string, why: string) => void;

/** @param port what was knocked at, in etcd's words. @param now a clock that only goes forward. */
export function refusalLines(logger: StructuredLogger, port: "client" | "peer", now: () => number): RefusalLines {
  const memory = new LogDeduplicator();
  const bound = new RateBound(MAX_LINES, PERIOD_MS);
  return (remoteAddress, why) => {
    const nowMs = now();
    if (!memory.isNews(remoteAddress, why, nowMs)) return;
    const suppressed = bound.admit(nowMs);
    if (suppressed === undefined) return;
    // A port for both kinds of addresses sees those of IPv4 in the clothes of IPv6.
    const remote = remoteAddress.replace(/^::ffff:(?=\d+\.)/, "");
    logger.warn(`rejected connection on ${port} endpoint`, { "remote-addr": remote, error: why, suppressed });
  };
}

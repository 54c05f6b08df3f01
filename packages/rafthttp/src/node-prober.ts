/** Asks a peer for its time every few seconds, to measure the round-trip time and the drift of the peer's clock. */
import { type Cancel, idToHex, type Logger, messageOf, type Timers } from "@quorate/base";
import { Header } from "./headers.ts";
import { type Dialer, exchange } from "./node-request.ts";
import type { Limits, PeerStats } from "./options.ts";
import type { UrlPicker } from "./peer-state.ts";

export const PROBING_PATH = "/raft/probing";

/** A clock drift above this limit is logged as a warning. */
const MAX_DRIFT_MS = 1_000;
/** How often an unresponsive peer is logged (etcd: statusMonitoringInterval). */
const LOG_INTERVAL_MS = 30_000;
const MS = 1_000;

export type ProberDeps = {
  /** The peer's ID in hex. */
  readonly peerId: bigint;
  /** The peer's id as logs show it. */
  readonly peerName: string;
  readonly picker: UrlPicker;
  readonly dialer: Dialer;
  readonly limits: Limits;
  readonly stats: PeerStats;
  readonly timers: Pick<Timers, "every">;
  readonly onRoundTrip: (seconds: number) => void;
  /** `countRepeat` receives the warnings that are left out of the log. */
  readonly logger: Logger & { countRepeat?(line: string, fields?: Readonly<Record<string, string>>): void };
};

export class Prober {
  readonly #deps: ProberDeps;
  readonly #cancel: Cancel;
  #lastLoggedMs = Number.NEGATIVE_INFINITY;

  constructor(deps: ProberDeps) {
    this.#deps = deps;
    this.#cancel = deps.timers.every(deps.limits.probeMs, () => this.#probe());
  }

  close(): void {
    this.#cancel();
  }

  #probe(): void {
    const { picker, dialer, limits, peerId } = this.#deps;
    const startedAt = performance.now();
    const request = {
      method: "GET" as const,
      url: picker.pick(),
      path: PROBING_PATH,
      headers: { [Header.RaftTo]: idToHex(peerId) },
      deadlineMs: Math.max(limits.probeMs, 3 * limits.dialTimeoutMs),
    };
    exchange(dialer, request).then(
      ({ status, body }) => {
        if (status === 200) this.#take(body, performance.now() - startedAt);
      },
      (error: unknown) => this.#failed(error),
    );
  }

  #failed(error: unknown): void {
    const { logger, peerName, stats } = this.#deps;
    stats.hasClockDrift = false;
    const nowMs = performance.now();
    const line = `prober detected unhealthy status of peer ${peerName}: ${messageOf(error)}`;
    if (nowMs - this.#lastLoggedMs < LOG_INTERVAL_MS) return logger.countRepeat?.(line);
    this.#lastLoggedMs = nowMs;
    logger.warn(line);
  }

  #take(body: string, roundTripMs: number): void {
    const { stats, logger, peerName, onRoundTrip } = this.#deps;
    stats.roundTripMs = roundTripMs;
    onRoundTrip(roundTripMs / MS);
    const driftMs = Date.now() - timeOf(body) - roundTripMs / 2;
    // The peer may have read its clock at any moment of the round trip, so a slow response alone proves no drift.
    stats.hasClockDrift = Math.abs(driftMs) > MAX_DRIFT_MS + roundTripMs / 2;
    if (stats.hasClockDrift) logger.warn(`the clock of peer ${peerName} differs by ${Math.round(driftMs)} ms`);
  }
}

/** Returns the body of the response to a probe. The time has millisecond precision, whereas etcd sends nanoseconds. */
export function probingBody(now: Date): string {
  return `${JSON.stringify({ OK: true, Now: now.toISOString() })}\n`;
}

/** Parses the time in a probe's response. Returns NaN if there is no valid time, so that no drift is reported. */
function timeOf(body: string): number {
  const match = /"Now":"([^"]+)"/.exec(body);
  return match === null ? Number.NaN : Date.parse(match[1] ?? "");
}

/** Logs what a member notices on a tick, with etcd's messages: late heartbeats, slow read indexes and alarms. */
import { idToHex } from "@quorate/base";
import { formatGoDuration } from "@quorate/flags";
import { RETRY_READ_INDEX_MS } from "@quorate/member";
import { type AlarmMember, AlarmType } from "@quorate/proto";
import { RateLimiter, type StructuredLogger, warnOrCount } from "@quorate/telemetry";

/** Each kind of warning is logged at most this often per `WINDOW_MS`, so that logging does not add to an overload. */
const MAX_LINES = 1;
const WINDOW_MS = 1_000;

export type TickState = {
  readonly nowMs: number;
  readonly isLeader: boolean;
  /** A cluster of one sends no heartbeats, so none can be late. */
  readonly hasPeers: boolean;
  /** Read index requests that were retried since the start. */
  readonly slowReads: number;
  readonly alarms: readonly AlarmMember[];
};

export class TickLog {
  readonly #heartbeatMs: number;
  readonly #logger: StructuredLogger;
  readonly #heartbeats = new RateLimiter(MAX_LINES, WINDOW_MS);
  readonly #reads = new RateLimiter(MAX_LINES, WINDOW_MS);
  #last: TickState | undefined;

  constructor(heartbeatMs: number, logger: StructuredLogger) {
    this.#heartbeatMs = heartbeatMs;
    this.#logger = logger;
  }

  /** Returns true if a leader sent its heartbeats late. */
  ticked(now: TickState): boolean {
    const last = this.#last;
    this.#last = now;
    if (last === undefined) return false;
    this.#logAlarms(last.alarms, now.alarms);
    if (now.slowReads > last.slowReads) {
      const isAdmitted = this.#reads.admit(now.nowMs) !== undefined;
      warnOrCount(this.#logger, isAdmitted, "waiting for ReadIndex response took too long, retrying", {
        "retry-timeout": formatGoDuration(RETRY_READ_INDEX_MS),
      });
    }
    return now.isLeader && last.isLeader && last.hasPeers && this.#isLate(now.nowMs - last.nowMs, now.nowMs);
  }

  #isLate(sinceMs: number, nowMs: number): boolean {
    const heartbeatMs = this.#heartbeatMs;
    const expectedMs = 2 * heartbeatMs;
    if (sinceMs <= expectedMs) return false;
    warnOrCount(
      this.#logger,
      this.#heartbeats.admit(nowMs) !== undefined,
      "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
      {
        "heartbeat-interval": formatGoDuration(heartbeatMs),
        "expected-duration": formatGoDuration(expectedMs),
        "exceeded-duration": formatGoDuration(sinceMs - expectedMs),
        hint: "the process did not run in time; also check for CPU load, CPU limits, swapping and pauses of the VM",
      },
    );
    return true;
  }

  #logAlarms(before: readonly AlarmMember[], now: readonly AlarmMember[]): void {
    for (const alarm of now) if (!isAmong(before, alarm)) this.#logger.warn("alarm raised", fieldsOf(alarm));
    for (const alarm of before) if (!isAmong(now, alarm)) this.#logger.warn("alarm disarmed", fieldsOf(alarm));
  }
}

function isAmong(alarms: readonly AlarmMember[], { memberID, alarm }: AlarmMember): boolean {
  return alarms.some((other) => other.memberID === memberID && other.alarm === alarm);
}

function fieldsOf({ memberID, alarm }: AlarmMember) {
  return { alarm: alarm === AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT", from: idToHex(memberID) };
}

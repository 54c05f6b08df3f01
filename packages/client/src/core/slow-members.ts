/**
 * Finds the members that are much slower than the others. The time of a call cannot show that: it also depends on the
 * request and on the leader. So a slow call only starts a comparison, in which all voters get the same linearizable
 * read at the same moment. A slow leader delays all of these reads, and a starved member or a slow disk only its own.
 *
 * A comparison follows shortly after a call, because a slow disk delays a read only while there is a write to apply. So
 * an idle client sends nothing, and neither does one whose calls are quick. No call is ever cancelled or sent twice.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import {
  ClusterService,
  type DeleteRangeResponse,
  type RangeResponse,
  type TxnResponse,
  traitsOf,
} from "@quorate/proto";
import type { Endpoint } from "./endpoint.ts";
import type { CallHeaders, Host, UnaryEnd } from "./ports.ts";
import { ignore } from "./task.ts";

/** A call is slow from this time on. A member loses a comparison if it takes this plus `FACTOR` times the median. */
const SLOW_MS = 50;
const FACTOR = 3;
/** A call that has covered more keys may be slow at any member. */
const MAX_ROUTINE_KEYS = 1_000;
/** From a call to the comparison: time for the quick members to commit it. */
const DELAY_MS = 20;
const TIMEOUT_MS = 2_000;
/** The pause between comparisons doubles while they change no standing. */
const MIN_PAUSE_MS = 250;
const MAX_PAUSE_MS = 2_000;
/** After a slow write, a comparison waits this long for another write to follow, before a read will do. */
const WRITE_WAIT_MS = 5_000;
/** A starved member passes a comparison now and then, when that meets its time slice. */
const PASSES_TO_RECOVER = 5;
const READ = { linearizable: true };

/** A member is slow when it has lost two comparisons in a row. `passesLeft` in a row clear it; at least 1. */
type Standing = { readonly passesLeft: number; readonly isSlow: boolean };

const SUSPECT: Standing = { passesLeft: 1, isSlow: false };
const SLOW: Standing = { passesLeft: PASSES_TO_RECOVER, isSlow: true };

export class SlowMembers {
  readonly #host: Host;
  readonly #endpoints: () => readonly Endpoint[];
  /** Only of endpoints that have lost a comparison. */
  #standings = new Map<Endpoint, Standing>();
  /** There was a slow call since the last comparison began. */
  #hasSlowCall = false;
  #wasWriteSlow = false;
  /** When the next comparison may begin. Infinite during one. */
  #dueMs: number;
  #pauseMs = MIN_PAUSE_MS;
  #cancel: Cancel = ignore;

  constructor(host: Host, endpoints: () => readonly Endpoint[]) {
    this.#host = host;
    this.#endpoints = endpoints;
    this.#dueMs = host.now();
  }

  has(endpoint: Endpoint): boolean {
    return this.#standings.get(endpoint)?.isSlow === true;
  }

  /** Call it before each attempt of a call, whose token a comparison uses. Returns the time, for `ended`. */
  sending(path: string, isWrite: boolean, headers: CallHeaders): number {
    const nowMs = this.#host.now();
    if (!this.#hasSlowCall && this.#standings.size === 0) return nowMs;
    if (nowMs >= this.#dueMs + (this.#wasWriteSlow && !isWrite ? WRITE_WAIT_MS : 0) && isRoutine(path)) {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#cancel = this.#host.after(DELAY_MS, () => this.#compare(headers));
    }
    return nowMs;
  }

  /** @param end is undefined if the attempt was cancelled. */
  ended(path: string, isWrite: boolean, sentMs: number, end: UnaryEnd<unknown> | undefined): void {
    if (this.#host.now() - sentMs < SLOW_MS || this.#endpoints().length < 2 || !isRoutine(path)) return;
    if (end?.kind === "ok" && keysIn(end.response) > MAX_ROUTINE_KEYS) return;
    this.#hasSlowCall = true;
    this.#wasWriteSlow = isWrite;
  }

  close(): void {
    this.#cancel();
  }

  #compare(headers: CallHeaders): void {
    this.#hasSlowCall = false;
    const times = new Map<Endpoint, number>();
    const sentMs = this.#host.now();
    const voters = this.#endpoints().flatMap((endpoint) => {
      const channel = endpoint.connection()?.channel;
      return channel === undefined || endpoint.isLearner ? [] : { endpoint, channel };
    });
    let pending = voters.length;
    if (pending < 2) return this.#score(times);
    for (const { endpoint, channel } of voters) {
      channel.unary(ClusterService.memberList, READ, { headers, timeoutMs: TIMEOUT_MS }, (end) => {
        // A refusal says nothing about speed.
        if (end.kind === "ok" || end.status.code === StatusCode.DeadlineExceeded)
          times.set(endpoint, this.#host.now() - sentMs);
        if (--pending === 0) this.#score(times);
      });
    }
  }

  /** Against the median, at most half of the members lose. So clients do not all gather at the quickest one. */
  #score(times: ReadonlyMap<Endpoint, number>): void {
    const medianMs = [...times.values()].sort((a, b) => a - b)[(times.size - 1) >> 1] ?? 0;
    const standings = new Map<Endpoint, Standing>();
    let pauseMs = Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
    for (const endpoint of this.#endpoints()) {
      const before = this.#standings.get(endpoint);
      // A badly starved member is unresponsive part of the time, and then is not asked.
      const hasLost =
        (times.get(endpoint) ?? 0) > SLOW_MS + FACTOR * medianMs || endpoint.status.state === "unresponsive";
      const after = nextStanding(before, hasLost);
      if (after !== undefined) standings.set(endpoint, after);
      if (after !== before) pauseMs = MIN_PAUSE_MS;
    }
    this.#standings = standings;
    this.#pauseMs = pauseMs;
    // The random part keeps comparisons out of step with a member that runs at fixed intervals.
    this.#dueMs = this.#host.now() + pauseMs + this.#host.random.below(MIN_PAUSE_MS);
  }
}

function nextStanding(before: Standing | undefined, hasLost: boolean): Standing | undefined {
  if (hasLost) return before === undefined ? SUSPECT : SLOW;
  return before === undefined || before.passesLeft === 1 ? undefined : { ...before, passesLeft: before.passesLeft - 1 };
}

function isRoutine(path: string): boolean {
  return traitsOf(path)?.isRoutine === true;
}

/** How many keys the ranges and deletions of a routine call have covered. */
function keysIn(response: unknown): number {
  const { count, deleted, responses = [] } = response as Partial<RangeResponse & DeleteRangeResponse & TxnResponse>;
  return count ?? deleted ?? responses.reduce((sum, op) => sum + keysIn(op.response?.value ?? {}), 0);
}

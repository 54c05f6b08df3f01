/**
 * Finds the members that are much slower than the others.
 *
 * The duration of a call cannot show that, because it also depends on the request and on the leader. So a slow call
 * only triggers a comparison, in which all voters get the same linearizable read at the same moment. A slow leader
 * delays all of these reads. A member that is short of CPU or has a slow disk delays only its own read.
 *
 * A comparison is sent shortly after one of the user's calls, because a slow disk delays a read only while there is a
 * write to apply. So a client that is idle, or whose calls are all fast, sends no comparisons. The user's calls are
 * never cancelled or duplicated.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import {
  ClusterService,
  type DeleteRangeResponse,
  type RangeResponse,
  type TxnResponse,
  traitsOf,
} from "@quorate/proto";
import type { CallHeaders, Host, UnaryEnd } from "../ports.ts";
import { ignore } from "../task.ts";
import type { Endpoint } from "./endpoint.ts";

/**
 * A call that takes at least `SLOW_MS` triggers a speed comparison, in which all voters get the same read. A member
 * loses the comparison if it takes longer than `SLOW_MS + FACTOR * median` to respond.
 */
const SLOW_MS = 50;
const FACTOR = 3;
/** A call that covers more keys than this may be slow at any member, so it is no reason to compare their speeds. */
const MAX_ROUTINE_KEYS = 1_000;
/** A speed comparison starts this long after a user's call. That gives fast members time to commit the call's write. */
const DELAY_MS = 20;
const TIMEOUT_MS = 2_000;
/** The pause between two speed comparisons doubles, within these limits, for as long as their results stay the same. */
const MIN_PAUSE_MS = 250;
const MAX_PAUSE_MS = 2_000;
/**
 * A slow disk shows only while there is a write to apply. So after a slow write, the speed comparison waits for the
 * user's next write. If no write comes for this long, a read triggers the comparison.
 */
const WRITE_WAIT_MS = 5_000;
/**
 * A slow member must pass this many speed comparisons in a row to recover. One is not enough, because a member that is
 * short of CPU responds quickly whenever the read happens to arrive during its time slice.
 */
const PASSES_TO_RECOVER = 5;
const READ = { linearizable: true };

/**
 * The record of a member that has lost a speed comparison. After two losses in a row, the member counts as slow. The
 * record is deleted when the member passes the next `passesLeft` comparisons. `passesLeft` is always at least 1.
 */
type Standing = { readonly passesLeft: number; readonly isSlow: boolean };

const SUSPECT: Standing = { passesLeft: 1, isSlow: false };
const SLOW: Standing = { passesLeft: PASSES_TO_RECOVER, isSlow: true };

export class SlowMembers {
  readonly #host: Host;
  readonly #endpoints: () => readonly Endpoint[];
  /** Only endpoints that were much slower than the others in a recent speed comparison have an entry. */
  #standings = new Map<Endpoint, Standing>();
  /** True if a call has been slow since the last speed comparison began. */
  #hasSlowCall = false;
  #wasWriteSlow = false;
  /** The earliest time for the next speed comparison of the members. It is infinite while a comparison is running. */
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

  /**
   * Call this before each attempt of a call. It schedules a speed comparison if one is due. The comparison's reads use
   * the auth token in `headers`.
   * @returns the current time, to be passed to `ended`.
   */
  sending(path: string, isWrite: boolean, headers: CallHeaders): number {
    const nowMs = this.#host.now();
    if (!this.#hasSlowCall && this.#standings.size === 0) return nowMs;
    if (nowMs >= this.#dueMs + (this.#wasWriteSlow && !isWrite ? WRITE_WAIT_MS : 0) && isRoutine(path)) {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#cancel = this.#host.after(DELAY_MS, () => this.#compare(headers));
    }
    return nowMs;
  }

  /**
   * @param end is undefined if the attempt was cancelled.
   */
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
        // Record only successes and timeouts. Any other error says nothing about the member's speed.
        if (end.kind === "ok" || end.status.code === StatusCode.DeadlineExceeded)
          times.set(endpoint, this.#host.now() - sentMs);
        if (--pending === 0) this.#score(times);
      });
    }
  }

  /**
   * Compares each member's response time with the median. That way at most half of the members can count as slow, and
   * clients do not all move to the fastest member.
   */
  #score(times: ReadonlyMap<Endpoint, number>): void {
    const medianMs = [...times.values()].sort((a, b) => a - b)[(times.size - 1) >> 1] ?? 0;
    const standings = new Map<Endpoint, Standing>();
    let pauseMs = Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
    for (const endpoint of this.#endpoints()) {
      const before = this.#standings.get(endpoint);
      // An unresponsive member was not measured, but counts as slow too, because a lack of CPU is often the cause.
      const hasLost =
        (times.get(endpoint) ?? 0) > SLOW_MS + FACTOR * medianMs || endpoint.status.state === "unresponsive";
      const after = nextStanding(before, hasLost);
      if (after !== undefined) standings.set(endpoint, after);
      if (after !== before) pauseMs = MIN_PAUSE_MS;
    }
    this.#standings = standings;
    this.#pauseMs = pauseMs;
    // Add jitter. A throttled member gets the CPU at fixed intervals, and would seem fast if the reads kept the same
    // rhythm.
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

/** Counts the keys that the ranges and deletions in a response have covered. */
function keysIn(response: unknown): number {
  const { count, deleted, responses = [] } = response as Partial<RangeResponse & DeleteRangeResponse & TxnResponse>;
  return count ?? deleted ?? responses.reduce((sum, op) => sum + keysIn(op.response?.value ?? {}), 0);
}

/**
 * One connection to an endpoint. It counts the pending calls, sends probes, and detects when the member falls silent.
 *
 * A probe is a small request that shows whether the member is alive, which role it has, and which cluster it belongs
 * to. HTTP/2 pings are no alternative, because etcd disconnects clients that ping every second.
 *
 * On a slow link, a probe waits behind other data. So any data counts as a sign of life, and the time allowed for a
 * probe grows with the round-trip time.
 *
 * Time is counted in timer ticks. No ticks occur while this process is paused, so a pause does not make the member look
 * silent.
 */

import { type Cancel, StatusCode } from "@quorate/base";
import { Callbacks } from "../callbacks.ts";
import type { Channel, Host, Status, UnaryEnd } from "../ports.ts";
import { type Identified, type ProbeOptions, probe, probeOutcomeOf } from "./identity.ts";
import { LeaderCheck } from "./leader-check.ts";

export type ConnectionDeps = { readonly host: Host; readonly alwaysChecksLeader?: boolean | undefined };

/** After a "tentative" departure the connection may recover, so a watch keeps its stream until it has another. */
export type Departure = "tentative" | "final";
type Move = (why: Status, departure: Departure) => void;

/** The interval of `tick`. */
export const TICK_MS = 500;
export const PROBE_TIMEOUT_MS = 10_000;
/** A probe is sent after this many ticks without data. The connection counts as busy while it has pending calls. */
const BUSY_PROBE_TICKS = 1;
const IDLE_PROBE_TICKS = 10;
/**
 * Even a connection that keeps receiving data is probed at this interval, because the cluster behind a proxy can change
 * while the connection stays open.
 */
const IDENTIFY_TICKS = 20;
/** The number of ticks between two probes if `alwaysChecksLeader` is set. */
const LEADER_CHECK_TICKS = 2;
/**
 * A member counts as silent if a probe is unanswered for this many ticks. It counts as leaderless if its leader is
 * missing for longer than this. To allow for slow links, each limit is extended by a number of round trips, which the
 * next two constants give.
 */
const OVERDUE_TICKS = 2;
const SILENT_ROUND_TRIPS = 1.5;
const LEADERLESS_ROUND_TRIPS = 4;
/** How long other connections are preferred after this one has failed a request. */
const AVOID_MS = 2_000;
/** For how many ticks `examine` keeps probing. A member needs this long to notice that it has lost its leader. */
const EXAMINE_TICKS = 4;
/**
 * The timeouts of a draining connection, which only finishes its open calls. They count ticks without data. At `ping`,
 * the client pings the member. At `giveUp`, it moves the watches to another connection. At `abort`, it aborts all
 * calls.
 */
const DRAINING_TICKS = { ping: 10, giveUp: 30, abort: 60 };

export class Connection<C extends Channel = Channel> {
  readonly channel: C;
  readonly leader: LeaderCheck = new LeaderCheck();
  /** The last successful response to a probe, and when that probe was sent. */
  identified: { readonly response: Identified; readonly sentMs: number } | undefined;
  /** The time that the last probe took; 0 before the first. */
  lastRoundTripMs = 0;
  isProbing = false;
  /** True if a probe has gone unanswered for too long, and no data has arrived since. */
  isSilent = false;
  /** A counter that rises whenever data has arrived. */
  responses = 0;
  /** Called whenever the member has answered a probe. */
  onAnswered: (() => void) | undefined;
  readonly #deps: ConnectionDeps;
  readonly #onRevived: () => void;
  /** The callbacks of the calls and streams that must be notified when the client stops using this connection. */
  readonly #movable = new Callbacks<Move>();
  /** The shortest round trip of any probe. It estimates the network delay even after the member has become slow. */
  #bestRoundTripMs = Number.POSITIVE_INFINITY;
  #progress: number | undefined;
  #calls = 0;
  #silentTicks = 0;
  /** True if the last probe has timed out, and nothing has arrived since. */
  #isProbeLost = false;
  #ticksUntilProbe = 0;
  #examineTicks = 0;
  #avoidUntilMs = Number.NEGATIVE_INFINITY;

  /**
   * @param onRevived is called when data arrives on a connection that was marked as silent.
   */
  constructor(channel: C, deps: ConnectionDeps, onRevived: () => void) {
    this.channel = channel;
    this.#deps = deps;
    this.#onRevived = onRevived;
  }

  /** True if the member has had no leader for longer than most elections take. */
  get isLeaderless(): boolean {
    return this.leader.missingTicks > overdueTicks(LEADERLESS_ROUND_TRIPS * this.lastRoundTripMs);
  }

  get isProbeDue(): boolean {
    return this.#ticksUntilProbe <= 0 || this.#silentTicks >= IDLE_PROBE_TICKS || this.#isSuspect;
  }

  get #isSuspect(): boolean {
    const owesResponse = this.#calls > 0 && this.#silentTicks >= BUSY_PROBE_TICKS;
    return owesResponse || this.#examineTicks > 0 || this.leader.state === "missing";
  }

  /** Registers a pending call, so that silence is noticed sooner. Returns a function to run when the call ends. */
  trackCall(): Cancel {
    this.#calls++;
    return () => void this.#calls--;
  }

  /** Registers `move`, which is called if the client stops using this connection while it is still open. */
  onLeave(move: Move): Cancel {
    return this.#movable.add(move);
  }

  /** Moves the reads and watches to another connection. Writes and downloads stay, because they may still finish. */
  leave(message: string, departure: Departure = "final"): void {
    this.#movable.takeEach((move) => move({ code: StatusCode.Unavailable, message }, departure));
  }

  /** Records that data has arrived from the member. */
  responded(): void {
    this.responses++;
    this.#silentTicks = -1;
    this.#isProbeLost = false;
    if (!this.isSilent) return;
    this.isSilent = false;
    this.#onRevived();
  }

  avoid(): void {
    this.#avoidUntilMs = this.#deps.host.now() + AVOID_MS;
    this.examine();
  }

  isAvoided(nowMs: number): boolean {
    return nowMs < this.#avoidUntilMs;
  }

  /** Makes each of the next few ticks probe the member and check whether it has a leader. */
  examine(): void {
    this.#examineTicks = EXAMINE_TICKS;
  }

  probeSoon(): void {
    this.#ticksUntilProbe = 0;
  }

  probe(options: ProbeOptions, done: (end: UnaryEnd<Identified>) => void): void {
    const { host, alwaysChecksLeader } = this.#deps;
    if (alwaysChecksLeader || this.#isSuspect) this.leader.send(this.channel, options.timeoutMs);
    this.isProbing = true;
    // After a slow round trip, the limit of silence is longer than a probe's timeout. So it spans several probes.
    if (!this.#isProbeLost) this.#silentTicks = 0;
    this.#ticksUntilProbe = alwaysChecksLeader ? LEADER_CHECK_TICKS : IDENTIFY_TICKS;
    const sentMs = host.now();
    probe(this.channel, options, (end) => {
      this.isProbing = false;
      if (end.kind === "ok") this.identified = { response: end.response, sentMs };
      const outcome = probeOutcomeOf(end);
      this.#isProbeLost = outcome === "timeout";
      if (outcome === "member" || outcome === "learner") this.#onProbeAnswered(host.now() - sentMs);
      done(end);
    });
  }

  /**
   * Advances the connection's timers, and marks it as silent if a probe is overdue.
   * @param commonRoundTripMs the current round-trip time of the fastest endpoint. A probe gets at least this much extra
   *   time, because a delay that all endpoints share comes from the client's own network.
   */
  tick(commonRoundTripMs: number): void {
    this.#countSilence();
    this.leader.tick();
    this.#examineTicks--;
    const roundTripMs = Math.max(this.#bestRoundTripMs, commonRoundTripMs);
    if (!this.isProbing) this.#ticksUntilProbe--;
    else if (this.#silentTicks >= overdueTicks(SILENT_ROUND_TRIPS * roundTripMs)) this.isSilent = true;
  }

  /**
   * Replaces `tick` for a draining connection, which only finishes its open calls. Such a connection cannot send
   * probes, so a ping is used to detect that it has died.
   * @param hasAlternative whether the client has another working connection that callers could use instead.
   */
  tickDraining(hasAlternative: boolean): void {
    this.#countSilence();
    const { channel } = this;
    const ticks = this.#silentTicks;
    if (ticks === DRAINING_TICKS.ping && !this.isSilent) channel.ping?.();
    if (ticks < DRAINING_TICKS.giveUp || !(this.isSilent || channel.ping)) return;
    this.leave("the connection is silent");
    this.closeIfIdle();
    // As a last resort, close the channel, because its remaining calls may have no deadline. The test for `ping`
    // excludes `fetch` channels. Their calls use separate sockets, and may still be uploading.
    if (ticks >= DRAINING_TICKS.abort && hasAlternative && channel.ping) channel.close();
  }

  /**
   * Closes the connection unless calls are pending. Those are left to reach their own deadlines, because aborting a
   * write that is merely slow would make its outcome unknown.
   */
  closeIfIdle(): void {
    if (this.#calls === 0) this.channel.close();
  }

  #countSilence(): void {
    const { channel } = this;
    if (channel.progress !== this.#progress) this.responded();
    this.#progress = channel.progress;
    this.#silentTicks++;
  }

  #onProbeAnswered(roundTripMs: number): void {
    this.responses++;
    this.#silentTicks = -1;
    this.isSilent = false;
    this.leader.onProbeAnswered();
    this.onAnswered?.();
    // A sudden rise of the round-trip time may only be due to a handshake or a paused process. Measure again soon,
    // because an inflated value would delay the detection of failures.
    if (roundTripMs > this.lastRoundTripMs + TICK_MS / 2) this.probeSoon();
    this.lastRoundTripMs = roundTripMs;
    this.#bestRoundTripMs = Math.min(this.#bestRoundTripMs, roundTripMs);
  }
}

function overdueTicks(distanceMs: number): number {
  return OVERDUE_TICKS + Math.floor(distanceMs / TICK_MS);
}

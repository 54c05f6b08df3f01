/**
 * One connection of an endpoint: its calls, its probes, and whether it has fallen silent.
 *
 * A probe shows that the member is alive, which role it has, and which cluster it belongs to. HTTP/2 pings cannot
 * even do the first: etcd drops clients that ping every second. On a slow link a probe waits behind other data, so that
 * data counts as a sign of life too, and the time until a probe is overdue follows the round trip. Time is counted in
 * ticks, so that a pause of this process is no silence.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import { type Identified, type ProbeOptions, probe, probeOutcomeOf } from "./identity.ts";
import { LeaderCheck } from "./leader-check.ts";
import type { Channel, Host, Status, UnaryEnd } from "./ports.ts";

export type ConnectionDeps = { readonly host: Host; readonly alwaysChecksLeader?: boolean | undefined };

/** The interval of `tick`. */
export const TICK_MS = 500;
export const PROBE_TIMEOUT_MS = 10_000;
/** Silent ticks before a probe: with pending calls, and otherwise. */
const BUSY_PROBE_TICKS = 1;
const IDLE_PROBE_TICKS = 10;
/** Ticks between the probes of a busy connection, whose identity can change behind a proxy. */
const IDENTIFY_TICKS = 20;
/** Ticks between the probes with `alwaysChecksLeader`. */
const LEADER_CHECK_TICKS = 2;
/** Ticks until a nearby member counts as silent or leaderless. A distant one gets some round trips more. */
const OVERDUE_TICKS = 2;
const SILENT_ROUND_TRIPS = 1.5;
const LEADERLESS_ROUND_TRIPS = 4;
/** How long other connections are preferred after this one has failed a request. */
const AVOID_MS = 2_000;
/** How long a connection is probed at each tick. A member needs this long to notice that it has lost its leader. */
const EXAMINE_TICKS = 4;
/** The silent ticks for the steps of `tickDraining`. */
const DRAINING_TICKS = { ping: 10, giveUp: 30, abort: 60 };

export class Connection<C extends Channel = Channel> {
  readonly channel: C;
  readonly leader: LeaderCheck = new LeaderCheck();
  /** The last successful response to a probe, and when that probe was sent. */
  identified: { readonly response: Identified; readonly sentMs: number } | undefined;
  /** The time that the last probe took; 0 before the first. */
  lastRoundTripMs = 0;
  isProbing = false;
  /** A probe became overdue, and nothing has arrived since. */
  isSilent = false;
  readonly #deps: ConnectionDeps;
  readonly #onRevived: () => void;
  /** Calls and streams that want to know when the client leaves this connection. */
  readonly #movable = new Set<(why: Status) => void>();
  /** The shortest time of a probe. It shows the distance, also once the member has become slow. */
  #bestRoundTripMs = Number.POSITIVE_INFINITY;
  #progress: number | undefined;
  #calls = 0;
  #silentTicks = 0;
  #ticksUntilProbe = 0;
  #examineTicks = 0;
  #avoidUntilMs = Number.NEGATIVE_INFINITY;

  /** @param onRevived is called when a silent connection receives something. */
  constructor(channel: C, deps: ConnectionDeps, onRevived: () => void) {
    this.channel = channel;
    this.#deps = deps;
    this.#onRevived = onRevived;
  }

  /** The member has had no leader for longer than most elections take. */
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

  /** Counts a pending call, so that silence is noticed sooner. Call the result when the call ends. */
  trackCall(): Cancel {
    this.#calls++;
    return () => void this.#calls--;
  }

  /** Calls `move` if the client leaves this connection while it is still open. */
  onLeave(move: (why: Status) => void): Cancel {
    this.#movable.add(move);
    return () => void this.#movable.delete(move);
  }

  /** Sends the reads and watches elsewhere. Writes and downloads stay, because they may still finish. */
  leave(message: string): void {
    for (const move of [...this.#movable])
      if (this.#movable.delete(move)) move({ code: StatusCode.Unavailable, message });
  }

  /** The member has sent something. */
  responded(): void {
    this.#silentTicks = -1;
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

  /** For a while, each tick probes the member and checks its leader. */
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
    this.#silentTicks = 0;
    this.#ticksUntilProbe = alwaysChecksLeader ? LEADER_CHECK_TICKS : IDENTIFY_TICKS;
    const sentMs = host.now();
    probe(this.channel, options, (end) => {
      this.isProbing = false;
      if (end.kind === "ok") this.identified = { response: end.response, sentMs };
      const outcome = probeOutcomeOf(end);
      if (outcome === "member" || outcome === "learner") this.#onProbeAnswered(host.now() - sentMs);
      done(end);
    });
  }

  /** @param commonRoundTripMs no endpoint is quicker at present, so the client's own network is that slow. */
  tick(commonRoundTripMs: number): void {
    this.#countSilence();
    this.leader.tick();
    this.#examineTicks--;
    const roundTripMs = Math.max(this.#bestRoundTripMs, commonRoundTripMs);
    if (!this.isProbing) this.#ticksUntilProbe--;
    else if (this.#silentTicks >= overdueTicks(SILENT_ROUND_TRIPS * roundTripMs)) this.isSilent = true;
  }

  /**
   * A connection that only finishes its calls cannot be probed, but it can still die.
   * @param hasAlternative the client has another connection that works, so its callers can go there.
   */
  tickDraining(hasAlternative: boolean): void {
    this.#countSilence();
    const { channel } = this;
    const ticks = this.#silentTicks;
    if (ticks === DRAINING_TICKS.ping && !this.isSilent) channel.ping?.();
    if (ticks < DRAINING_TICKS.giveUp || !(this.isSilent || channel.ping)) return;
    this.leave("the connection is silent");
    this.closeIfIdle();
    // The remaining calls may have no deadline. With `fetch` they may be uploading, unseen, on other sockets.
    if (ticks >= DRAINING_TICKS.abort && hasAlternative && channel.ping) channel.close();
  }

  /** Pending calls keep their own deadlines: closing would make the outcome of a merely slow write unknown. */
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
    this.#silentTicks = -1;
    this.isSilent = false;
    this.leader.onProbeAnswered();
    // The time may include a handshake or a pause, which must not delay the detection of a failure for long.
    if (roundTripMs > this.lastRoundTripMs + TICK_MS / 2) this.probeSoon();
    this.lastRoundTripMs = roundTripMs;
    this.#bestRoundTripMs = Math.min(this.#bestRoundTripMs, roundTripMs);
  }
}

function overdueTicks(distanceMs: number): number {
  return OVERDUE_TICKS + Math.floor(distanceMs / TICK_MS);
}

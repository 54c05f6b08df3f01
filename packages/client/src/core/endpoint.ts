/**
 * One endpoint: its connection, redialed with backoff, and whether it should get requests.
 *
 *     connecting --probe answered--> ready <--any response-- / --probe overdue--> unresponsive
 *         ^  `--failed--> down <--connection lost, or probe timed out--'
 *         `----backoff----'
 *
 * A probe shows that the member is alive, which role it has, and which cluster it belongs to. HTTP/2 pings cannot
 * even do the first: etcd drops clients that ping every second. On a slow link a probe waits behind other data, so that
 * data counts as a sign of life too, and the time until a probe is overdue follows the round trip.
 */
import { type Cancel, messageOf } from "@quorate/base";
import { ClusterService } from "@quorate/proto";
import { classify } from "./failures.ts";
import { differ, type Identified, type Identity, identityOf, probe, UNKNOWN } from "./identity.ts";
import type { Channel, Dial, Host, UnaryEnd } from "./ports.ts";
import { backoffMs, ignore } from "./task.ts";

export type EndpointState = "connecting" | "ready" | "unresponsive" | "down";

export type EndpointStatus = {
  readonly url: string;
  readonly state: EndpointState;
  /** It is false for a read replica, which serves every request. */
  readonly isLearner: boolean;
  /** It is present once the endpoint has responded as a read replica. */
  readonly isReplica?: true;
  /** Why it is not ready; empty if it is. */
  readonly problem: string;
  /** Present while it is much slower than the others, and gets requests only if they fail. */
  readonly isSlow?: true;
};

export type EndpointDeps<C extends Channel> = {
  readonly host: Host;
  readonly dial: Dial<C>;
  readonly onChange: (status: EndpointStatus) => void;
  readonly dialTimeoutMs?: number | undefined;
  readonly preferReplicas?: boolean | undefined;
};

/** What an endpoint shares with the others of its pool. */
export type HistoryLink = {
  /** The history ID that the client saw last. */
  readonly knownId: () => bigint;
  readonly isDisputed: () => boolean;
  /** The state or the identity of the endpoint has changed. */
  readonly update: () => void;
};

/** The interval of `tick`. */
export const TICK_MS = 500;
/** Silent ticks before a probe: with pending calls or at a learner, and otherwise. */
const BUSY_PROBE_TICKS = 1;
const IDLE_PROBE_TICKS = 10;
/** Ticks between the probes of a busy endpoint, whose identity can change behind a proxy. */
const IDENTIFY_TICKS = 20;
/** Silent ticks after a probe until a nearby endpoint is unresponsive. A distant one gets some round trips more. */
const OVERDUE_TICKS = 2;
const OVERDUE_ROUND_TRIPS = 1.5;
/** The limit of a dial doubles with each timeout. After this many it starts over, since the host may be down. */
const DIAL_STEPS = 3;
const DIAL_TIMEOUT_MS = 5_000;
const PROBE_TIMEOUT_MS = 10_000;
const MAX_REDIAL_MS = 2_000;
/** How long other endpoints are preferred after this one has failed a request. */
const AVOID_MS = 2_000;
/** Answers to a probe that do not come from a working member. */
const NOT_A_MEMBER: readonly string[] = ["Unavailable", "Timeout", "Internal", "Unimplemented"];

/** The limit of a first dial, if the distance is known. With TLS it takes four round trips. */
export function dialTimeoutAt(roundTripMs: number): number {
  return DIAL_TIMEOUT_MS * (1 + Math.floor(roundTripMs / 1_000));
}

export class Endpoint<C extends Channel = Channel> {
  readonly url: string;
  /** The time of the last probe on this connection; 0 before the first. */
  lastRoundTripMs = 0;
  /** The shortest time of a probe on this connection. It shows the distance, also once the member has become slow. */
  #bestRoundTripMs = 0;
  #progress: number | undefined;
  #dialTimeouts = 0;
  #replaceFromMs = 0;
  readonly #deps: EndpointDeps<C>;
  readonly #history: HistoryLink;
  #identity: Identity = UNKNOWN;
  #identifiedAtMs = Number.NEGATIVE_INFINITY;
  #ticksUntilIdentify = IDENTIFY_TICKS;
  #state: EndpointState = "connecting";
  #problem = "connecting";
  #isLearner = false;
  #isReplica = false;
  #channel: C | undefined;
  /** All open connections, including those that only finish their calls. */
  readonly #channels = new Set<C>();
  /** Calls and streams that can move to another endpoint. */
  readonly #movable = new Set<() => void>();
  #calls = 0;
  #silentTicks = 0;
  #isProbing = false;
  #avoidUntilMs = Number.NEGATIVE_INFINITY;
  #failures = 0;
  #cancelRedial: Cancel = ignore;

  constructor(url: string, deps: EndpointDeps<C>, history: HistoryLink) {
    this.url = url;
    this.#history = history;
    this.#deps = deps;
  }

  get status(): EndpointStatus {
    const status = { url: this.url, state: this.#state, isLearner: this.#isLearner, problem: this.#problem };
    return this.#isReplica ? { ...status, isReplica: true } : status;
  }

  get isReplica(): boolean {
    return this.#isReplica;
  }

  get isLearner(): boolean {
    return this.#isLearner;
  }

  /** According to the last probe on this connection; `UNKNOWN` if that did not tell. */
  get identity(): Identity {
    return this.#identity;
  }

  /** When that probe was sent. */
  get identifiedAtMs(): number {
    return this.#identifiedAtMs;
  }

  /** The member is up, and has yet to respond to the first probe. */
  get isAboutToRespond(): boolean {
    return this.#state === "connecting" && this.#channel?.isEstablished === true;
  }

  get isConnected(): boolean {
    return this.#state === "ready" || this.#state === "unresponsive";
  }

  get hasConnections(): boolean {
    return this.#channels.size > 0;
  }

  /** The connection for a new call, if the endpoint is ready. */
  channel(): C | undefined {
    if (this.#state !== "ready") return undefined;
    if (this.#channel?.isClosing === true) this.#lose("it accepts no more calls");
    return this.#channel;
  }

  connect(): void {
    try {
      this.#channel = this.#dial();
      this.#bestRoundTripMs = Number.POSITIVE_INFINITY;
      this.#probe(
        this.#channel,
        (this.#deps.dialTimeoutMs ?? DIAL_TIMEOUT_MS) * 2 ** (this.#dialTimeouts % DIAL_STEPS),
      );
    } catch (error) {
      this.#lose(messageOf(error));
    }
  }

  /** Probes now, or after the probe that is under way. */
  identify(): void {
    this.#ticksUntilIdentify = 0;
    if (this.#channel !== undefined && !this.#isProbing) this.#probe(this.#channel, PROBE_TIMEOUT_MS);
  }

  forgetIdentity(): void {
    this.#identity = UNKNOWN;
    this.identify();
  }

  /** Counts a pending call, so that silence is noticed sooner. Call the result when the call ends. */
  trackCall(): Cancel {
    this.#calls++;
    return () => void this.#calls--;
  }

  /** Calls `move` if the endpoint leaves the rotation while its connection is open, and another one is ready. */
  onLeave(move: () => void): Cancel {
    this.#movable.add(move);
    return () => void this.#movable.delete(move);
  }

  /** The member has sent something. */
  responded(): void {
    this.#silentTicks = -1;
    if (this.#state === "unresponsive") this.#change("ready", "");
  }

  avoid(): void {
    this.#avoidUntilMs = this.#deps.host.now() + AVOID_MS;
    // A member that is stale says so in each probe, and so stays avoided without failing further requests.
    this.#ticksUntilIdentify = 0;
  }

  isAvoided(nowMs: number): boolean {
    return nowMs < this.#avoidUntilMs;
  }

  markLearner(): void {
    this.#isLearner = true;
    this.#deps.onChange(this.status);
  }

  /**
   * @param canMove another endpoint is ready.
   * @param commonRoundTripMs no endpoint is quicker at present, so the client's own network is that slow.
   */
  tick(canMove: boolean, commonRoundTripMs: number): void {
    const channel = this.#channel;
    if (channel === undefined || !this.isConnected) return;
    if (channel.progress !== this.#progress) this.responded();
    this.#progress = channel.progress;
    this.#silentTicks++;
    const roundTripMs = Math.max(this.#bestRoundTripMs, commonRoundTripMs);
    if (!this.#isProbing) {
      const isDue = --this.#ticksUntilIdentify <= 0 || this.#isLearner || this.#history.isDisputed();
      if (isDue || this.#silentTicks >= (this.#calls > 0 ? BUSY_PROBE_TICKS : IDLE_PROBE_TICKS))
        this.#probe(channel, PROBE_TIMEOUT_MS);
    } else if (this.#silentTicks >= OVERDUE_TICKS + Math.floor((OVERDUE_ROUND_TRIPS * roundTripMs) / TICK_MS)) {
      if (this.#state === "ready") this.#change("unresponsive", "it does not respond");
      if (canMove) this.#moveAll();
    }
  }

  /** Takes no more calls. Those that cannot move may finish. */
  retire(): void {
    this.#stop()?.drain();
    this.#moveAll();
  }

  close(): void {
    this.#stop();
    for (const channel of [...this.#channels]) channel.close();
  }

  #dial(): C {
    const channel = this.#deps.dial(this.url, (why) => {
      this.#channels.delete(channel);
      if (channel === this.#channel) this.#lose(why);
    });
    this.#channels.add(channel);
    return channel;
  }

  /** Opens another connection, and moves to it if the member there is better. */
  #tryToReplace(stale: C, isBetter: (response: Identified) => boolean): void {
    const nowMs = this.#deps.host.now();
    if (nowMs < this.#replaceFromMs) return;
    this.#replaceFromMs = nowMs + MAX_REDIAL_MS;
    try {
      const channel = this.#dial();
      probe(channel, { knownId: 0n, timeoutMs: PROBE_TIMEOUT_MS, needsIdentity: this.#history.isDisputed() }, (end) => {
        if (end.kind !== "ok" || !isBetter(end.response) || stale !== this.#channel) return channel.close();
        this.#channel = channel;
        stale.drain();
        this.#probed(channel, end, nowMs, PROBE_TIMEOUT_MS);
      });
    } catch {
      // The connection that exists still works.
    }
  }

  #probe(channel: C, timeoutMs: number): void {
    this.#isProbing = true;
    this.#silentTicks = 0;
    this.#ticksUntilIdentify = IDENTIFY_TICKS;
    const sentMs = this.#deps.host.now();
    const needsIdentity = this.#identity === UNKNOWN || this.#history.isDisputed();
    probe(channel, { knownId: this.#history.knownId(), timeoutMs, needsIdentity }, (end) => {
      if (channel === this.#channel) this.#probed(channel, end, sentMs, timeoutMs);
    });
  }

  #identified(channel: C, response: Identified, sentMs: number): void {
    this.#identity = identityOf(response);
    this.#identifiedAtMs = sentMs;
    this.#isReplica = response.isReplica === true;
    if (response.isHistoryPending) this.#ticksUntilIdentify = 0;
    if (response.isStale) {
      this.avoid();
      // A member that lags keeps the connection for its renewals. Behind a load balancer, a new one may avoid it.
      this.#tryToReplace(channel, ({ isStale }) => !isStale);
    } else if (this.#history.isDisputed()) {
      // DNS may have had an old address, which belongs to a member of another cluster by now.
      this.#tryToReplace(channel, (other) => differ(this.#identity, identityOf(other)));
    }
  }

  #measured(roundTripMs: number): void {
    // The time may include a handshake or a pause, which must not delay the detection of a failure for long.
    if (roundTripMs > this.lastRoundTripMs + TICK_MS / 2) this.#ticksUntilIdentify = 0;
    this.lastRoundTripMs = roundTripMs;
    this.#bestRoundTripMs = Math.min(this.#bestRoundTripMs, roundTripMs);
  }

  #probed(channel: C, end: UnaryEnd<Identified>, sentMs: number, timeoutMs: number): void {
    this.#isProbing = false;
    if (end.kind === "ok") this.#identified(channel, end.response, sentMs);
    const failure = end.kind === "ok" ? undefined : classify(ClusterService.memberList.path, end.status);
    const isLearner = failure?.remedy === "voter";
    if (end.kind === "ok" || isLearner || !NOT_A_MEMBER.includes(failure?.code ?? "")) {
      const isNews = this.#state !== "ready" || isLearner !== this.#isLearner;
      this.#isLearner = isLearner;
      this.#measured(this.#deps.host.now() - sentMs);
      this.#failures = 0;
      this.#dialTimeouts = 0;
      this.#silentTicks = -1;
      if (isNews) this.#change("ready", "");
      else this.#history.update();
    } else if (failure?.code !== "Timeout") this.#lose(end.status.message);
    // A member that is still answering other calls is only slow.
    else if (this.#state !== "ready") {
      if (this.#state !== "unresponsive") this.#dialTimeouts++;
      this.#lose(`no response within ${timeoutMs / 1000} s`);
      // Pending calls keep their own deadlines: closing would make the outcome of a merely slow write unknown.
      if (this.#calls === 0) channel.close();
      else this.#moveAll();
    }
  }

  #lose(problem: string): void {
    this.#stop()?.drain();
    const { host } = this.#deps;
    this.#cancelRedial = host.after(backoffMs(host, this.#failures++, MAX_REDIAL_MS), () => this.connect());
    this.#change("down", problem);
  }

  #stop(): C | undefined {
    const channel = this.#channel;
    this.#channel = undefined;
    this.#state = "down";
    this.lastRoundTripMs = 0;
    this.#identity = UNKNOWN;
    this.#cancelRedial();
    return channel;
  }

  #moveAll(): void {
    for (const move of [...this.#movable]) if (this.#movable.delete(move)) move();
  }

  #change(state: EndpointState, problem: string): void {
    this.#state = state;
    this.#problem = problem;
    this.#history.update();
    this.#deps.onChange(this.status);
  }
}

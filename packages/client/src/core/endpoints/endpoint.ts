/**
 * Manages the connection to one endpoint, and tracks its state. Only an endpoint that is ready gets requests.
 *
 *     state         event                                         next state
 *     connecting    The first probe is answered.                  ready
 *     ready         A probe is overdue.                           unresponsive
 *     unresponsive  Anything arrives.                             ready
 *     unresponsive  A second connection responds first.           ready, on that connection
 *     not ready     The probe times out.                          down
 *     any           The connection is lost, or the probe fails.   down
 *     down          After a backoff, a new connection responds.   ready
 *
 * `connection.ts` decides when to probe and when a probe is overdue. `replacement.ts` opens the second connection.
 */
import { type Cancel, messageOf } from "@quorate/base";
import type { Channel, Dial, UnaryEnd } from "../ports.ts";
import { backoffMs, ignore } from "../task.ts";
import { Connection, type ConnectionDeps, PROBE_TIMEOUT_MS } from "./connection.ts";
import { type Identified, type Identity, identityOf, probeOutcomeOf, UNKNOWN } from "./identity.ts";
import { type Candidate, type Defect, Replacement } from "./replacement.ts";

export type EndpointState = "connecting" | "ready" | "unresponsive" | "down";

export type EndpointStatus = {
  readonly url: string;
  readonly state: EndpointState;
  /** Whether the member is a learner. This is false for a read replica, which serves every request. */
  readonly isLearner: boolean;
  /** Present once the endpoint has identified itself as a read replica. */
  readonly isReplica?: true;
  /** The reason why the endpoint is not ready, or an empty string if it is ready. */
  readonly problem: string;
  /** Present while the member is much slower than the others. It then gets requests only if the others fail. */
  readonly isSlow?: true;
  /** Present once the client has noticed that the member has no leader. The client then prefers all others. */
  readonly isLeaderless?: true;
};

export type EndpointDeps<C extends Channel> = ConnectionDeps & {
  readonly dial: Dial<C>;
  readonly onChange: (status: EndpointStatus) => void;
  readonly dialTimeoutMs?: number | undefined;
  readonly preferReplicas?: boolean | undefined;
};

/** The functions through which an endpoint queries and notifies its pool. */
export type PoolLink = {
  /** Returns the last history ID that the client has seen. This ID changes whenever the cluster is restored. */
  readonly knownId: () => bigint;
  readonly isDisputed: () => boolean;
  /** Notifies the pool that the state or the identity of the endpoint has changed. */
  readonly update: () => void;
  /** Returns the ready connections of the other endpoints, which could take over the calls of `endpoint`. */
  readonly alternativesTo: (endpoint: Endpoint) => readonly Connection[];
};

/**
 * The dial timeout doubles after each dial that times out, in case the link is slow. But the host may simply be down,
 * so the timeout is reset after this many dials.
 */
const DIAL_STEPS = 3;
const DIAL_TIMEOUT_MS = 5_000;
const MAX_REDIAL_MS = 2_000;

/** Returns the initial dial timeout for a known round-trip time. With TLS, a dial takes four round trips. */
export function dialTimeoutAt(roundTripMs: number): number {
  return DIAL_TIMEOUT_MS * (1 + Math.floor(roundTripMs / 1_000));
}

export class Endpoint<C extends Channel = Channel> {
  readonly url: string;
  readonly #deps: EndpointDeps<C>;
  readonly #pool: PoolLink;
  readonly #replacement: Replacement<C>;
  /** All open connections, including those that only finish their calls. */
  readonly #connections = new Set<Connection<C>>();
  #current: Connection<C> | undefined;
  #state: EndpointState = "connecting";
  #problem = "connecting";
  #identity: Identity = UNKNOWN;
  #isLearner = false;
  #isReplica = false;
  #isLeaderless = false;
  /** The number of consecutive connections that have failed. `#dialTimeouts` counts those that never responded. */
  #failures = 0;
  #dialTimeouts = 0;
  #cancelRedial: Cancel = ignore;

  constructor(url: string, deps: EndpointDeps<C>, pool: PoolLink) {
    this.url = url;
    this.#pool = pool;
    this.#deps = deps;
    this.#replacement = new Replacement(
      deps.host,
      () => this.#dial(),
      () => this.#replaceIfDefective(),
    );
  }

  get status(): EndpointStatus {
    const status = { url: this.url, state: this.#state, isLearner: this.#isLearner, problem: this.#problem };
    return {
      ...status,
      ...(this.#isReplica && { isReplica: true }),
      ...(this.#isLeaderless && { isLeaderless: true }),
    };
  }

  get isReplica(): boolean {
    return this.#isReplica;
  }

  get isLearner(): boolean {
    return this.#isLearner;
  }

  /**
   * The cluster ID and history ID from the last probe on this connection, or `UNKNOWN` if no probe has returned any.
   */
  get identity(): Identity {
    return this.#identity;
  }

  /** The time at which the last successful probe was sent. */
  get identifiedAtMs(): number {
    return this.#current?.identified?.sentMs ?? Number.NEGATIVE_INFINITY;
  }

  get lastRoundTripMs(): number {
    return this.#current?.lastRoundTripMs ?? 0;
  }

  /** Whether the member has accepted the connection, but has not answered the first probe yet. */
  get isAboutToRespond(): boolean {
    return this.#state === "connecting" && this.#current?.channel.isEstablished === true;
  }

  get isConnected(): boolean {
    return this.#state === "ready" || this.#state === "unresponsive";
  }

  get hasConnections(): boolean {
    return this.#connections.size > 0;
  }

  /** The connection for a new call, if the endpoint is ready. */
  connection(): Connection<C> | undefined {
    if (this.#state !== "ready") return undefined;
    if (this.#current?.channel.isClosing === true) this.#lose("it accepts no more calls");
    return this.#current;
  }

  connect(): void {
    try {
      this.#current = this.#dial();
      this.#probe((this.#deps.dialTimeoutMs ?? DIAL_TIMEOUT_MS) * 2 ** (this.#dialTimeouts % DIAL_STEPS));
    } catch (error) {
      this.#lose(messageOf(error));
    }
  }

  /** Asks the member again for its cluster ID and history ID. If a probe is in flight, a new probe follows it. */
  identify(): void {
    this.#current?.probeSoon();
    this.#probe();
  }

  forgetIdentity(): void {
    this.#identity = UNKNOWN;
    this.identify();
  }

  markLearner(): void {
    this.#isLearner = true;
    this.#deps.onChange(this.status);
  }

  /**
   * @param commonRoundTripMs the current round-trip time of the pool's fastest endpoint.
   */
  tick(commonRoundTripMs: number): void {
    for (const other of this.#connections) if (other !== this.#current) other.tickDraining(this.#hasUsableConnection);
    const current = this.#current;
    if (current === undefined || !this.isConnected) return;
    current.tick(commonRoundTripMs);
    if (current.isSilent) this.#onSilence();
    else this.#followLeader(current);
    if (current.isProbeDue || this.#isLearner || this.#pool.isDisputed()) this.#probe();
    this.#replaceIfDefective();
  }

  /** Stops using this endpoint. Reads and watches move to other endpoints, while writes and downloads may finish. */
  retire(): void {
    this.#stop()?.channel.drain();
    for (const connection of this.#connections) connection.leave(`${this.url} is no longer an endpoint`);
  }

  close(): void {
    this.#stop();
    for (const { channel } of [...this.#connections]) channel.close();
  }

  #dial(): Connection<C> {
    const opened = this.#deps.host.observer?.connecting(this.url);
    let channel: C;
    try {
      channel = this.#deps.dial(this.url, (why) => {
        opened?.(why);
        this.#connections.delete(connection);
        if (connection === this.#current) this.#lose(why);
      });
    } catch (error) {
      opened?.(messageOf(error));
      throw error;
    }
    const connection: Connection<C> = new Connection(channel, this.#deps, () => {
      if (connection === this.#current) this.#change("ready", "");
    });
    connection.onAnswered = opened;
    this.#connections.add(connection);
    return connection;
  }

  #probe(timeoutMs: number = PROBE_TIMEOUT_MS): void {
    const current = this.#current;
    if (current === undefined || current.isProbing) return;
    const needsIdentity = this.#identity === UNKNOWN || this.#pool.isDisputed();
    current.probe({ knownId: this.#pool.knownId(), timeoutMs, needsIdentity }, (end) => {
      if (current !== this.#current) return;
      const outcome = probeOutcomeOf(end);
      if (outcome === "timeout") this.#onProbeTimeout(current, timeoutMs);
      else if (end.kind === "failed" && outcome === "failure") this.#lose(end.status.message);
      else this.#onProbeAnswered(current, end);
      this.#replaceIfDefective();
    });
  }

  #onProbeAnswered(current: Connection<C>, end: UnaryEnd<Identified>): void {
    if (end.kind === "ok") {
      const { response } = end;
      this.#identity = identityOf(response);
      this.#isReplica = response.isReplica === true;
      if (response.isHistoryPending) current.probeSoon();
      // The member reports that its data is out of date, so prefer other members for as long as it keeps reporting
      // that.
      if (response.isStale) current.avoid();
    }
    const isLearner = probeOutcomeOf(end) === "learner";
    const hasChanged = this.#state !== "ready" || isLearner !== this.#isLearner;
    this.#isLearner = isLearner;
    this.#failures = 0;
    this.#dialTimeouts = 0;
    if (hasChanged) this.#change("ready", "");
    else this.#pool.update();
  }

  #onProbeTimeout(current: Connection<C>, timeoutMs: number): void {
    // A member that is still answering other calls is only slow.
    if (this.#state === "ready") return;
    if (this.#state !== "unresponsive") this.#dialTimeouts++;
    this.#lose(`no response within ${timeoutMs / 1000} s`);
    this.#leaveSilent();
    current.closeIfIdle();
  }

  #onSilence(): void {
    const alternatives = this.#pool.alternativesTo(this);
    if (this.#state === "ready") {
      this.#change("unresponsive", "it does not respond");
      // A NAT or firewall that has dropped this connection may have dropped the other connections too.
      for (const other of alternatives) other.probeSoon();
    }
    if (alternatives.length > 0) this.#leaveSilent();
  }

  #leaveSilent(): void {
    for (const connection of this.#connections) connection.leave(`${this.url} does not respond`, "tentative");
  }

  #followLeader(current: Connection<C>): void {
    // Moving calls away helps only if another member has a leader, so check the other members now.
    if (current.leader.missingTicks === 1) for (const other of this.#pool.alternativesTo(this)) other.examine();
    if (current.isLeaderless !== this.#isLeaderless) {
      this.#isLeaderless = current.isLeaderless;
      this.#deps.onChange(this.status);
    }
    if (current.isLeaderless && this.#hasLeaderElsewhere) current.leave(`${this.url} has no leader`, "tentative");
  }

  get #hasUsableConnection(): boolean {
    return this.#state === "ready" || this.#pool.alternativesTo(this).length > 0;
  }

  get #hasLeaderElsewhere(): boolean {
    return this.#pool.alternativesTo(this).some(({ leader }) => leader.state === "present");
  }

  #defectOf(current: Connection<C>): Defect | undefined {
    if (current.isSilent) return "silent";
    if (current.identified?.response.isStale) return "stale";
    if (this.#pool.isDisputed()) return "disputed";
    return current.isLeaderless && !this.#hasLeaderElsewhere ? "leaderless" : undefined;
  }

  #replaceIfDefective(): void {
    const current = this.#current;
    const defect = current && this.#defectOf(current);
    if (current === undefined || defect === undefined) return this.#replacement.stop();
    const candidate = this.#replacement.search(current, defect);
    if (candidate !== undefined) this.#replace(current, candidate, defect);
  }

  #replace(old: Connection<C>, { connection, end }: Candidate<C>, defect: Defect): void {
    this.#stop();
    // The cluster may have been restored during the silence. With etcd, a lost connection is the only sign of a
    // restore. So update the pool now, while this endpoint is marked as down, to make the pool record the loss.
    if (defect === "silent") this.#pool.update();
    // The other endpoints' connections may have been dropped too. Avoid those that are still waiting for a probe
    // response, so that requests use the new connection, which is known to work.
    for (const other of this.#pool.alternativesTo(this)) if (other.isProbing) other.avoid();
    this.#current = connection;
    old.channel.drain();
    this.#onProbeAnswered(connection, end);
    const departure = defect === "silent" || defect === "leaderless" ? "tentative" : "final";
    old.leave(`the connection to ${this.url} was ${defect}, and has been replaced`, departure);
  }

  #lose(problem: string): void {
    this.#stop()?.channel.drain();
    const { host } = this.#deps;
    this.#cancelRedial = host.after(backoffMs(host, this.#failures++, MAX_REDIAL_MS), () => this.connect());
    this.#change("down", problem);
  }

  #stop(): Connection<C> | undefined {
    const current = this.#current;
    this.#current = undefined;
    this.#state = "down";
    this.#identity = UNKNOWN;
    this.#isLeaderless = false;
    this.#cancelRedial();
    this.#replacement.stop();
    return current;
  }

  #change(state: EndpointState, problem: string): void {
    this.#state = state;
    this.#problem = problem;
    this.#pool.update();
    this.#deps.onChange(this.status);
  }
}

/**
 * The pool of the client's endpoints. It spreads requests round-robin over the endpoints that are ready. While the
 * endpoints disagree about their cluster, it uses none of them.
 */
import { assert, type Cancel } from "@quorate/base";
import type { Channel } from "../ports.ts";
import { DONE, ignore, type Operation, Waiters } from "../task.ts";
import { type Connection, TICK_MS } from "./connection.ts";
import { Endpoint, type EndpointDeps, type EndpointStatus, type PoolLink } from "./endpoint.ts";
import { HistoryTracker } from "./history-tracker.ts";
import { SlowMembers } from "./slow-members.ts";

export type Picked<C extends Channel = Channel> = {
  readonly endpoint: Endpoint<C>;
  readonly connection: Connection<C>;
};

// A request goes to an endpoint with the lowest of these ranks.
const PREFERRED = 0;
const OTHER_ROLE = 1;
const SLOW = 2;
const AVOIDED = 3;
const LEADERLESS = 4;
const LEARNER = 5;

export class EndpointPool<C extends Channel = Channel> {
  readonly history: HistoryTracker;
  readonly slow: SlowMembers;
  /** True if reads and watches should go to a read replica, and undefined if any member will do. */
  readonly preferReplicas: true | undefined;
  readonly #deps: EndpointDeps<C>;
  readonly #link: PoolLink;
  readonly #changes = new Waiters();
  readonly #losses = new Waiters();
  #endpoints: readonly Endpoint<C>[] = [];
  /** Removed endpoints whose calls have not finished. */
  #retired: Endpoint<C>[] = [];
  #turn: number;
  #cancelTick: Cancel = ignore;
  #isClosed = false;

  /** Waits until an endpoint becomes ready, or until another change that may affect the result of `pick`. */
  readonly changed: Operation<undefined> = this.#changes.next;
  /** Waits until an endpoint loses its connection, or fails to connect. */
  readonly lost: Operation<undefined> = this.#losses.next;

  constructor(urls: readonly string[], deps: EndpointDeps<C>) {
    const onChange = (status: EndpointStatus): void => {
      deps.onChange(status);
      if (status.state === "ready") this.#changes.wake(DONE);
      if (status.state === "down") this.#losses.wake(DONE);
    };
    this.#deps = { ...deps, onChange };
    const history = new HistoryTracker(
      deps.host,
      () => this.#endpoints,
      () => this.#changes.wake(DONE),
    );
    this.history = history;
    this.preferReplicas = deps.preferReplicas || undefined;
    // If the user prefers read replicas, they are not checked for slowness. Otherwise a distant replica would always be
    // marked as slow and be avoided.
    this.slow = new SlowMembers(deps.host, () =>
      this.#endpoints.filter((one) => one.isReplica !== this.preferReplicas),
    );
    this.#link = {
      knownId: () => history.current.historyId,
      isDisputed: () => history.isDisputed,
      update: () => history.update(),
      alternativesTo: (endpoint) =>
        this.#endpoints.flatMap((other) => (other === endpoint || other.isLearner ? [] : (other.connection() ?? []))),
    };
    this.#turn = deps.host.random.below(urls.length);
    this.use(urls);
    this.#scheduleTick();
  }

  get statuses(): EndpointStatus[] {
    return this.#endpoints.map((one) => (this.slow.has(one) ? { ...one.status, isSlow: true } : one.status));
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether any member has accepted a connection but has not yet reported which cluster it belongs to. */
  get isIdentifying(): boolean {
    return this.#endpoints.some(({ isAboutToRespond }) => isAboutToRespond);
  }

  /** The latest round-trip time of the fastest connected endpoint, or 0 if no endpoint is connected. */
  get roundTripMs(): number {
    const connected = this.#endpoints.filter(({ isConnected }) => isConnected);
    return connected.length === 0 ? 0 : Math.min(...connected.map((one) => one.lastRoundTripMs));
  }

  /** Replaces the endpoints. */
  use(urls: readonly string[]): void {
    assert(urls.length > 0, "there is an endpoint");
    if (this.#isClosed) return;
    const old = this.#endpoints;
    this.#endpoints = [...new Set(urls)].map(
      (url) => old.find((endpoint) => endpoint.url === url) ?? new Endpoint(url, this.#deps, this.#link),
    );
    for (const endpoint of this.#endpoints) if (!old.includes(endpoint)) endpoint.connect();
    for (const endpoint of old) {
      if (this.#endpoints.includes(endpoint)) continue;
      this.#retired.push(endpoint);
      endpoint.retire();
    }
    this.history.update();
  }

  /**
   * Returns the next ready endpoint in round-robin order. If no endpoint is ideal, the fallbacks are, from best to
   * worst: a member that does not match `wantsReplica`, a slow member, a member that recently failed a request, a
   * leaderless member, and a learner.
   * @param acceptsLearner whether a learner may be returned at all.
   * @param accepts returns false for connections that must not be used.
   * @param wantsReplica true prefers a read replica, false prefers a voter, and undefined has no preference.
   */
  pick(acceptsLearner: boolean, accepts?: (channel: C) => boolean, wantsReplica?: boolean): Picked<C> | undefined {
    if (this.history.isDisputed) return undefined;
    const endpoints = this.#endpoints;
    const nowMs = this.#deps.host.now();
    const lastTurn = this.#turn;
    let best: Picked<C> | undefined;
    let bestRank = Number.POSITIVE_INFINITY;
    for (let i = 1; i <= endpoints.length && bestRank > PREFERRED; i++) {
      const turn = (lastTurn + i) % endpoints.length;
      const endpoint = endpoints[turn]!;
      const connection = endpoint.connection();
      if (connection === undefined || (endpoint.isLearner && !acceptsLearner)) continue;
      if (accepts?.(connection.channel) === false) continue;
      const rank = this.#rankOf(endpoint, connection, nowMs, wantsReplica);
      if (rank >= bestRank) continue;
      best = { endpoint, connection };
      bestRank = rank;
      this.#turn = turn;
    }
    return best;
  }

  /** Makes the next `pick` begin its search at this endpoint. */
  turnTo(endpoint: Endpoint<C>): void {
    this.#turn = Math.max(0, this.#endpoints.indexOf(endpoint)) - 1;
  }

  /**
   * Returns true if a watch should leave `endpoint` and a better endpoint is ready. A watch should leave a slow member.
   * It should also leave a voter if the client prefers read replicas.
   * @param isHeavy whether the watch receives enough data to make any member seem slow. Slowness is then ignored.
   */
  hasBetterThan(endpoint: Endpoint, isHeavy: boolean): boolean {
    const isSlow = this.slow.has(endpoint) && !isHeavy;
    if (!isSlow && (endpoint.isReplica || !this.preferReplicas)) return false;
    const wantsReplica = isSlow ? undefined : true;
    const nowMs = this.#deps.host.now();
    return this.#endpoints.some((other) => {
      const connection = other.connection();
      return connection !== undefined && this.#rankOf(other, connection, nowMs, wantsReplica) === PREFERRED;
    });
  }

  /** Explains why no endpoint is available, for an error message. */
  describe(): string {
    if (this.history.isDisputed) return this.history.mismatch?.message ?? "the endpoints belong to different clusters";
    const problems = this.statuses.map(({ url, problem }) => `${url}: ${problem || "it is a learner"}`);
    return `no endpoint is available (${problems.join("; ")})`;
  }

  /**
   * Refuses new requests, and wakes the requests that are waiting for an endpoint. Connections stay open until `close`.
   */
  refuseRequests(): void {
    this.#isClosed = true;
    this.#changes.wake(DONE);
  }

  close(): void {
    this.refuseRequests();
    this.#cancelTick();
    this.slow.close();
    for (const endpoint of [...this.#endpoints, ...this.#retired]) endpoint.close();
  }

  #rankOf(endpoint: Endpoint, connection: Connection, nowMs: number, wantsReplica = endpoint.isReplica): number {
    if (endpoint.isLearner) return LEARNER;
    if (connection.isLeaderless) return LEADERLESS;
    if (connection.isAvoided(nowMs)) return AVOIDED;
    if (this.slow.has(endpoint)) return SLOW;
    return endpoint.isReplica === wantsReplica ? PREFERRED : OTHER_ROLE;
  }

  #scheduleTick(): void {
    this.#cancelTick = this.#deps.host.after(TICK_MS, () => {
      this.#scheduleTick();
      this.#retired = this.#retired.filter(({ hasConnections }) => hasConnections);
      for (const endpoint of [...this.#endpoints, ...this.#retired]) endpoint.tick(this.roundTripMs);
    });
  }
}

/** The client's endpoints. It gives requests to the ready ones in turn, and to none while they are of two clusters. */
import { assert, type Cancel } from "@quorate/base";
import { Endpoint, type EndpointDeps, type EndpointStatus, type HistoryLink, TICK_MS } from "./endpoint.ts";
import { HistoryTracker } from "./history-tracker.ts";
import type { Channel } from "./ports.ts";
import { SlowMembers } from "./slow-members.ts";
import { DONE, ignore, type Operation, Waiters } from "./task.ts";

export type Picked<C extends Channel = Channel> = { readonly endpoint: Endpoint<C>; readonly channel: C };

const Rank = { Preferred: 0, Slow: 1, Avoided: 2, Learner: 3 } as const;

export class EndpointPool<C extends Channel = Channel> {
  readonly history: HistoryTracker;
  readonly slow: SlowMembers;
  readonly #deps: EndpointDeps<C>;
  readonly #link: HistoryLink;
  readonly #changes = new Waiters();
  readonly #losses = new Waiters();
  #endpoints: readonly Endpoint<C>[] = [];
  /** Removed endpoints whose calls have not finished. */
  #retired: Endpoint<C>[] = [];
  #turn: number;
  #cancelTick: Cancel = ignore;
  #isClosed = false;

  /** Ends when `pick` may have another result. */
  readonly changed: Operation<undefined> = this.#changes.next;
  /** Ends when an endpoint loses its connection, or fails to connect. */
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
    this.slow = new SlowMembers(deps.host, () => this.#endpoints);
    this.#link = {
      knownId: () => history.current.historyId,
      isDisputed: () => history.isDisputed,
      update: () => history.update(),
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

  /** Whether a member that is up has yet to say which cluster it belongs to. */
  get isIdentifying(): boolean {
    return this.#endpoints.some(({ isAboutToRespond }) => isAboutToRespond);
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
   * The next ready voter. The last resorts are a slow one, then one that recently failed a request, then a learner if
   * it is accepted. `accepts` can rule out connections.
   */
  pick(acceptsLearner: boolean, accepts?: (channel: C) => boolean): Picked<C> | undefined {
    if (this.history.isDisputed) return undefined;
    const endpoints = this.#endpoints;
    const nowMs = this.#deps.host.now();
    const lastTurn = this.#turn;
    let best: Picked<C> | undefined;
    let bestRank = Number.POSITIVE_INFINITY;
    for (let i = 1; i <= endpoints.length && bestRank > Rank.Preferred; i++) {
      const turn = (lastTurn + i) % endpoints.length;
      const endpoint = endpoints[turn]!;
      const channel = endpoint.channel();
      if (channel === undefined || (endpoint.isLearner && !acceptsLearner) || accepts?.(channel) === false) continue;
      const rank = this.#rankOf(endpoint, nowMs);
      if (rank >= bestRank) continue;
      best = { endpoint, channel };
      bestRank = rank;
      this.#turn = turn;
    }
    return best;
  }

  /** Whether the endpoint is slow, and `pick` would find a quick one. */
  hasQuickerThan(endpoint: Endpoint): boolean {
    if (!this.slow.has(endpoint)) return false;
    const nowMs = this.#deps.host.now();
    return this.#endpoints.some((other) => this.#rankOf(other, nowMs) === Rank.Preferred && other.channel());
  }

  /** Why `pick` finds nothing, for an error message. */
  describe(): string {
    if (this.history.isDisputed) return this.history.mismatch?.message ?? "the endpoints belong to different clusters";
    const problems = this.statuses.map(({ url, problem }) => `${url}: ${problem || "it is a learner"}`);
    return `no endpoint is available (${problems.join("; ")})`;
  }

  /** Refuses new requests, and wakes those that wait. Connections stay open until `close`. */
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

  #rankOf(endpoint: Endpoint, nowMs: number): number {
    if (endpoint.isLearner) return Rank.Learner;
    if (endpoint.isAvoided(nowMs)) return Rank.Avoided;
    return this.slow.has(endpoint) ? Rank.Slow : Rank.Preferred;
  }

  #scheduleTick(): void {
    this.#cancelTick = this.#deps.host.after(TICK_MS, () => {
      this.#scheduleTick();
      this.#retired = this.#retired.filter(({ hasConnections }) => hasConnections);
      for (const endpoint of this.#endpoints)
        endpoint.tick(this.#endpoints.some((other) => other !== endpoint && !other.isLearner && other.channel()));
    });
  }
}

/** The client's endpoints. It gives requests to the ready ones in turn, and to none while they are of two clusters. */
import { assert, type Cancel } from "@quorate/base";
import { Endpoint, type EndpointDeps, type EndpointStatus, type HistoryLink, TICK_MS } from "./endpoint.ts";
import { HistoryTracker } from "./history-tracker.ts";
import type { Channel } from "./ports.ts";
import { DONE, ignore, type Operation, Waiters } from "./task.ts";

export type Picked<C extends Channel = Channel> = { readonly endpoint: Endpoint<C>; readonly channel: C };

export class EndpointPool<C extends Channel = Channel> {
  readonly history: HistoryTracker;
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
    return this.#endpoints.map(({ status }) => status);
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
   * The next ready voter. One that recently failed a request, or a learner if it is accepted, is the last resort.
   * `accepts` can rule out connections.
   */
  pick(acceptsLearner: boolean, accepts?: (channel: C) => boolean): Picked<C> | undefined {
    if (this.history.isDisputed) return undefined;
    const endpoints = this.#endpoints;
    const nowMs = this.#deps.host.now();
    let lastResort: Picked<C> | undefined;
    for (let i = 1; i <= endpoints.length; i++) {
      const turn = (this.#turn + i) % endpoints.length;
      const endpoint = endpoints[turn]!;
      const channel = endpoint.channel();
      if (channel === undefined || (endpoint.isLearner && !acceptsLearner) || accepts?.(channel) === false) continue;
      if (!endpoint.isLearner && !endpoint.isAvoided(nowMs)) {
        this.#turn = turn;
        return { endpoint, channel };
      }
      if (lastResort === undefined || lastResort.endpoint.isLearner) lastResort = { endpoint, channel };
    }
    if (lastResort !== undefined) this.#turn = endpoints.indexOf(lastResort.endpoint);
    return lastResort;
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
    for (const endpoint of [...this.#endpoints, ...this.#retired]) endpoint.close();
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

/**
 * Rule C37: on links that are slow but suffice for the load, everything completes. In a run without faults, every
 * member opens, and a distant client loses no call, no event and no lease. With faults that client only adds its load,
 * and C11 checks the recovery over the same links.
 */
import { DistantClient } from "../../client/distant-client.ts";
import { electionMs, type Plan, type SlowLinks } from "../../plan/plan.ts";
import type { ClientSide } from "../../run/client-side.ts";
import type { Cluster } from "../../run/cluster.ts";
import { violate } from "../../start/checks.ts";

const POLL_MS = 250;
/** The election timeouts within which a member that knows the leader must open. */
const OPEN_ELECTIONS = 10;

export class SlowLinkCheck {
  readonly #cluster: Cluster;
  readonly #clients: ClientSide;
  readonly #plan: Plan;
  readonly #slow: SlowLinks;
  /** For how long each member has been closed although it had a leader. */
  readonly #closedMs = new Map<bigint, number>();
  #client: DistantClient | undefined;

  constructor(cluster: Cluster, clients: ClientSide, plan: Plan, slow: SlowLinks) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#plan = plan;
    this.#slow = slow;
  }

  get #isCalm(): boolean {
    return this.#plan.faults.length === 0;
  }

  start(): void {
    this.#cluster.queue.after(POLL_MS, () => {
      if (this.#cluster.isHealing) return;
      this.#poll();
      this.start();
    });
  }

  /** Call it repeatedly after the faults, until it returns true. Each call of the client has a timeout. */
  settle(): boolean {
    this.#client?.stop();
    return this.#client?.isDone ?? (!this.#isCalm || this.#cluster.leader === undefined);
  }

  #poll(): void {
    const { options } = this.#plan;
    const closed = this.#cluster.current.filter(({ running }) => running?.server.serving.state !== "serving");
    for (const { id, lane, running } of closed) {
      const ms = (this.#closedMs.get(id) ?? 0) + (running?.host.member.lead ? POLL_MS : 0);
      this.#closedMs.set(id, ms);
      if (ms > OPEN_ELECTIONS * electionMs(options)) this.#fail("member", `${lane} does not open`);
    }
    if (this.#isCalm ? closed.some(({ id }) => !this.#cluster.roster.isReplica(id)) : !this.#cluster.leader) return;
    this.#client ??= new DistantClient(this.#clients, {
      slow: this.#slow,
      peerDelayMs: options.network.minDelayMs,
      electionMs: electionMs(options),
      onFailure: (what, why) => this.#fail(what, `a distant client's ${what} fails: ${why}`),
    });
  }

  #fail(what: string, sentence: string): void {
    if (this.#isCalm) violate(this.#cluster, `C37 slow links: ${what}`, sentence);
  }
}

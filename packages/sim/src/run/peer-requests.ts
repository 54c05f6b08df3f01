/**
 * Requests of members to each other's peer ports, over HTTP beside raft's messages: a lease to be renewed by the leader, a learner to be
 * promoted. It owns how long they take and whether they get there; what they ask is the services' business.
 */

import type { PeerResponse } from "@quorate/api";
import { EMPTY_BYTES, type Prng } from "@quorate/base";
import { isOpenToOtherHistories } from "@quorate/control";
import type { PeerRequest } from "../member/peer-request.ts";
import type { Timeline } from "../world/event-queue.ts";
import type { Roster } from "./roster.ts";

export type RoutedRequest = { readonly from: bigint; readonly to: bigint; readonly request: PeerRequest };

type RequestHost = {
  readonly queue: Timeline;
  readonly roster: Pick<Roster, "byId">;
  readonly network: { readonly isOpen: (from: bigint, to: bigint) => boolean };
  readonly histories: { readonly admits: (to: bigint, from: bigint) => boolean };
  /** Runs code of a member: what it throws ends its process. */
  readonly guard: (id: bigint, run: () => void) => void;
};

/** One way of a request, at most. */
const MAX_WAY_MS = 5;

export class PeerRequests {
  readonly #cluster: RequestHost;
  readonly #timeoutMs: number;
  readonly #random: Prng;

  constructor(cluster: RequestHost, timeoutMs: number, random: Prng) {
    this.#cluster = cluster;
    this.#timeoutMs = timeoutMs;
    this.#random = random;
  }

  /** Gets there and back, or is answered with undefined when its time is up. The answer dies with the process that asked. */
  ask({ from, to, request }: RoutedRequest, answer: (answer: PeerResponse | undefined) => void): void {
    const { queue, roster, network, histories } = this.#cluster;
    const asker = roster.byId(from)?.running ?? roster.byId(from)?.repairing;
    let isAnswered = false;
    const once = (result: PeerResponse | undefined): void => {
      if (isAnswered) return;
      isAnswered = true;
      asker?.clock.after(0, () => answer(result));
    };
    queue.after(this.#timeoutMs, () => once(undefined));
    queue.after(this.#wayMs(), () => {
      const { running, repairing } = roster.byId(to) ?? {};
      const [server, clock] = running === undefined ? [repairing, repairing?.clock] : [running.server, running.clock];
      if (server === undefined || !network.isOpen(from, to)) return once(undefined);
      const respond = (result: PeerResponse | undefined): void => {
        queue.after(this.#wayMs(), () => {
          if (network.isOpen(to, from)) once(result);
        });
      };
      const serve = (): void => {
        if (isOpenToOtherHistories(request.path) || histories.admits(to, from)) server.servePeer(request, respond);
        else respond({ status: 412, body: EMPTY_BYTES });
      };
      clock?.after(0, () => this.#cluster.guard(to, serve));
    });
  }

  #wayMs(): number {
    return this.#random.below(MAX_WAY_MS * 1_000) / 1_000;
  }
}

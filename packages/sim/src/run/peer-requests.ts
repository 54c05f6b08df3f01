/**
 * Simulates the HTTP requests between peers that are not raft messages, such as forwarded lease renewals and learner
 * promotions. It decides their delay and whether they arrive; the services handle their content.
 */

import { LEASE_BATCH_PATH, type PeerResponse } from "@quorate/api";
import { EMPTY_BYTES, type Prng } from "@quorate/base";
import { isOpenToOtherHistories } from "@quorate/control";
import type { PeerRequest } from "../member/peer-request.ts";
import type { Timeline } from "../world/event-queue.ts";
import { OLD_VERSION } from "./plan.ts";
import type { Roster } from "./roster.ts";

export type RoutedRequest = { readonly from: bigint; readonly to: bigint; readonly request: PeerRequest };

type RequestHost = {
  readonly queue: Timeline;
  readonly roster: Pick<Roster, "byId">;
  readonly network: { readonly isOpen: (from: bigint, to: bigint) => boolean };
  readonly histories: { readonly admits: (to: bigint, from: bigint) => boolean };
  /** Runs a member's code. An exception ends its process. */
  readonly guard: (id: bigint, run: () => void) => void;
};

/** The maximum one-way delay. */
const MAX_DELAY_MS = 5;

export class PeerRequests {
  readonly #cluster: RequestHost;
  readonly #timeoutMs: number;
  readonly #random: Prng;

  constructor(cluster: RequestHost, timeoutMs: number, random: Prng) {
    this.#cluster = cluster;
    this.#timeoutMs = timeoutMs;
    this.#random = random;
  }

  /**
   * Calls back with the response, or with undefined on failure or timeout. There is no callback if the calling process
   * has exited.
   */
  ask({ from, to, request }: RoutedRequest, answer: (answer: PeerResponse | undefined) => void): void {
    const { queue, roster, network, histories } = this.#cluster;
    const caller = roster.byId(from)?.running ?? roster.byId(from)?.repairing;
    let isAnswered = false;
    const once = (result: PeerResponse | undefined): void => {
      if (isAnswered) return;
      isAnswered = true;
      caller?.clock.after(0, () => answer(result));
    };
    queue.after(this.#timeoutMs, () => once(undefined));
    queue.after(this.#delayMs(), () => {
      const { running, repairing, version } = roster.byId(to) ?? {};
      const [server, clock] = running === undefined ? [repairing, repairing?.clock] : [running.server, running.clock];
      if (server === undefined || !network.isOpen(from, to)) return once(undefined);
      const respond = (result: PeerResponse | undefined): void => {
        queue.after(this.#delayMs(), () => {
          if (network.isOpen(to, from)) once(result);
        });
      };
      const serve = (): void => {
        if (request.path === LEASE_BATCH_PATH && version === OLD_VERSION) respond({ status: 404, body: EMPTY_BYTES });
        else if (isOpenToOtherHistories(request.path) || histories.admits(to, from)) server.servePeer(request, respond);
        else respond({ status: 412, body: EMPTY_BYTES });
      };
      clock?.after(0, () => this.#cluster.guard(to, serve));
    });
  }

  #delayMs(): number {
    return this.#random.below(MAX_DELAY_MS * 1_000) / 1_000;
  }
}

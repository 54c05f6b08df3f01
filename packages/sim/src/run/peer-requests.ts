/**
 * Simulates the HTTP requests between peers that are not raft messages, such as forwarded lease renewals and learner
 * promotions. It decides their delay and whether they arrive; the services handle their content.
 */

import { LEASE_BATCH_PATH, type PeerResponse } from "@quorate/api";
import { type Cancel, EMPTY_BYTES, type Prng } from "@quorate/base";
import {
  isOpenToOtherHistories,
  LONG_REQUEST_MS,
  PeerDistances,
  type PeerGet,
  type PeerLimits,
  type PeerReply,
  requestPeer,
} from "@quorate/control";
import { requestTimeoutMs } from "@quorate/member";
import { DEFAULT_LIMITS, RequestWatchdog } from "@quorate/rafthttp";
import { getRequest, type PeerRequest, receiveAs } from "../member/peer-request.ts";
import { electionMs, OLD_VERSION, type SimOptions } from "../plan/plan.ts";
import type { Timeline } from "../world/event-queue.ts";
import type { MemberClock } from "../world/member-clock.ts";
import type { SimNetwork } from "../world/network.ts";
import type { StaleNames } from "../world/stale-names.ts";
import { memberReached } from "./addresses.ts";
import type { Roster } from "./roster.ts";

export type RoutedRequest = { readonly from: bigint; readonly to: bigint; readonly request: PeerRequest };

type RequestHost = {
  readonly queue: Timeline;
  readonly roster: Roster;
  readonly names: StaleNames;
  readonly network: Pick<SimNetwork<unknown>, "isOpen" | "isForgotten" | "slowPath">;
  readonly histories: { readonly admits: (to: bigint, from: bigint) => boolean };
  /** Runs a member's code. An exception ends its process. */
  readonly guard: (id: bigint, run: () => void) => void;
};

/** The maximum one-way delay on fast links. */
const MAX_DELAY_MS = 5;
/** The limits of the server's forwarded requests and of those for a status. */
const USUAL_LIMITS: PeerLimits = { connectMs: 5_000, timeoutMs: 5_000 };

type Done = (response: PeerReply | undefined) => void;
type Caller = { readonly clock: MemberClock };
/** What a process knows about slow links: the distances, and how many idle connections it has to each peer. */
type Dials = { readonly distances: PeerDistances; readonly idle: Map<bigint, number>; readonly lost: RequestWatchdog };
/** The process that is working on a request. */
type Handling = { by?: object | undefined };

export class PeerRequests {
  readonly #cluster: RequestHost;
  readonly #options: SimOptions;
  readonly #random: Prng;
  readonly #dials = new WeakMap<Caller, Dials>();

  constructor(cluster: RequestHost, options: SimOptions, random: Prng) {
    this.#cluster = cluster;
    this.#options = options;
    this.#random = random;
  }

  /**
   * Calls back with the response, or with undefined on failure or timeout. There is no callback if the calling process
   * has exited.
   */
  ask(routed: RoutedRequest, answer: Done): void {
    const { to, request } = routed;
    if (request.headers !== undefined) return this.#send(routed, answer);
    const get: PeerGet = ({ headers }, done) => this.#send({ ...routed, request: { ...request, headers } }, done);
    requestPeer(get, { id: to, peerUrls: [String(to)] }, { path: request.path }, answer);
  }

  #send(routed: RoutedRequest, answer: Done): void {
    const { from, to, request } = routed;
    const { queue, roster } = this.#cluster;
    const caller = roster.byId(from)?.running ?? roster.byId(from)?.repairing;
    const done = once((result) => void caller?.clock.after(0, () => answer(result)));
    if (this.#options.network.slow === undefined || caller === undefined) {
      queue.after(requestTimeoutMs(this.#options.member), () => done(undefined));
      return this.#exchange(routed, done);
    }
    const dials = this.#dials.getOrInsertComputed(caller, () => this.#newDials(from));
    this.#askSlowly(dials, routed, dials.distances.limitsOf(String(to), request.limits ?? USUAL_LIMITS), done);
  }

  /** A start takes no simulated time. Returns whether a request of it would get its response within its limits. */
  fitsAtStart(from: bigint, to: bigint, limits: PeerLimits = USUAL_LIMITS): boolean {
    const path = this.#cluster.network.slowPath(from, to);
    if (path === undefined) return true;
    const { connectMs, timeoutMs } = this.#newDials(from).distances.limitsOf(String(to), limits);
    const handshakeMs = path.drawHandshake();
    return handshakeMs / 2 <= connectMs && handshakeMs + 2 * path.drawDelay() <= timeoutMs;
  }

  #newDials(from: bigint): Dials {
    const request = getRequest("/version");
    const distances = new PeerDistances(electionMs(this.#options), {
      now: () => this.#cluster.queue.nowMs,
      ping: (url, limits, done) =>
        this.#askSlowly(dials, { from, to: BigInt(url), request }, limits, (response) => done(response !== undefined)),
    });
    const lost = new RequestWatchdog(DEFAULT_LIMITS.readTimeoutMs, (ms, wake) => this.#cluster.queue.after(ms, wake));
    const dials: Dials = { distances, idle: new Map(), lost };
    return dials;
  }

  #askSlowly({ distances, idle, lost }: Dials, routed: RoutedRequest, limits: PeerLimits, answer: Done): void {
    const { queue, network } = this.#cluster;
    const { from, to } = routed;
    const sentMs = queue.nowMs;
    const connections = idle.get(to) ?? 0;
    idle.set(to, Math.max(0, connections - 1));
    const handshakeMs = connections > 0 ? 0 : (network.slowPath(from, to)?.drawHandshake() ?? 0);
    const connects = handshakeMs / 2 <= limits.connectMs;
    const done = once((response) => {
      cancelTimer();
      stopWatching?.();
      if (response !== undefined && stopWatching !== undefined) lost.responded();
      idle.set(to, response === undefined ? 0 : (idle.get(to) ?? 0) + 1);
      if (response !== undefined) distances.responded(String(to), queue.nowMs - sentMs);
      answer(response);
    });
    const cancelTimer = queue.after(connects ? limits.timeoutMs : limits.connectMs, () => {
      distances.timedOut(String(to));
      done(undefined);
    });
    const handling: Handling = {};
    const stopWatching = limits.timeoutMs > LONG_REQUEST_MS ? this.#watch(lost, routed, handling, done) : undefined;
    if (connects) queue.after(handshakeMs, () => this.#exchange(routed, done, handling));
  }

  #watch(lost: RequestWatchdog, { from, to }: RoutedRequest, handling: Handling, done: Done): Cancel {
    const { roster, network } = this.#cluster;
    return lost.watch({
      progress: () => 0,
      isSending: () => false,
      inquire: (respond) => {
        const process = roster.byId(to)?.running ?? roster.byId(to)?.repairing;
        if (process === undefined || !network.isOpen(from, to) || !network.isOpen(to, from)) respond("unreachable");
        else respond(handling.by === process ? "open" : "gone");
      },
      giveUp: () => done(undefined),
    });
  }

  #exchange({ from, to: addressee, request }: RoutedRequest, done: Done, handling: Handling = {}): void {
    const { roster, network, histories, queue } = this.#cluster;
    const sentMs = queue.nowMs;
    const to = roster.byId(addressee) === undefined ? addressee : memberReached(this.#cluster, from, addressee)?.id;
    // A request to an unused address times out.
    if (to === undefined) return;
    this.#carry(from, to, request.body.length, () => {
      if (network.isForgotten(from, to, sentMs)) return;
      const { running, repairing, version } = roster.byId(to) ?? {};
      const [server, clock] = running === undefined ? [repairing, repairing?.clock] : [running.server, running.clock];
      if (server === undefined || !network.isOpen(from, to)) return done(undefined);
      handling.by = running ?? repairing;
      const reply: Done = (result) => {
        handling.by = undefined;
        this.#carry(to, from, result?.body.length ?? 0, () => {
          if (network.isOpen(to, from) && !network.isForgotten(from, to, sentMs)) done(result);
        });
      };
      const serve = (respond: (response: PeerResponse | undefined) => void): void => {
        if (request.path === LEASE_BATCH_PATH && version === OLD_VERSION) respond({ status: 404, body: EMPTY_BYTES });
        else if (isOpenToOtherHistories(request.path) || histories.admits(to, from)) server.servePeer(request, respond);
        else respond({ status: 412, body: EMPTY_BYTES });
      };
      const name = version === OLD_VERSION ? undefined : to;
      clock?.after(0, () => this.#cluster.guard(to, () => receiveAs(name, request, serve, reply)));
    });
  }

  #carry(from: bigint, to: bigint, bytes: number, arrive: () => void): void {
    const { queue, network } = this.#cluster;
    const path = network.slowPath(from, to);
    if (path === undefined) queue.after(this.#random.below(MAX_DELAY_MS * 1_000) / 1_000, arrive);
    else path.transmit(bytes, () => void queue.after(path.drawDelay(), arrive));
  }
}

function once(done: Done): Done {
  let isCalled = false;
  return (response) => {
    if (isCalled) return;
    isCalled = true;
    done(response);
  };
}

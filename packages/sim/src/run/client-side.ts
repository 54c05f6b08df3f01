/**
 * The `ClientWorld` of a simulated cluster: members, connections, time and the history. It passes calls to the member's
 * current process. While that is paused, they wait as they would in its sockets.
 */

import type { Cancel, Prng } from "@quorate/base";
import type { ClientWorld, Connection, ConnectOptions, HistoryRecorder } from "../client/client-world.ts";
import type { SimCall } from "../member/sim-call.ts";
import { clientUrlOf } from "../member/sim-member.ts";
import type { SlowLinks } from "../plan/plan.ts";
import type { TraceSink } from "../trace/trace-event.ts";
import { ClientNetwork } from "../world/client-network.ts";
import type { CallHost } from "../world/client-session.ts";
import type { EventQueue } from "../world/event-queue.ts";
import type { Cluster } from "./cluster.ts";

export type ClientSideDeps = {
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly trace: TraceSink;
  readonly cluster: Cluster;
  readonly recorder: HistoryRecorder;
  readonly slow?: SlowLinks | undefined;
  readonly forgetsConnections?: boolean;
};

/** One-way delays between a client and a member. */
const DELAYS = { minDelayMs: 0.1, meanDelayMs: 0.5 };

export class ClientSide implements ClientWorld {
  readonly history: HistoryRecorder;
  readonly trace: TraceSink;
  readonly #deps: ClientSideDeps;
  readonly #network: ClientNetwork;
  /** The connections of the operator, the recovery phase and the probes. */
  readonly #own = new Map<bigint, Connection>();
  #only: ReadonlySet<bigint> | undefined;

  constructor(deps: ClientSideDeps) {
    const { queue, random, trace } = deps;
    this.#deps = deps;
    this.history = deps.recorder;
    this.trace = trace;
    const delays = { ...DELAYS, minDelayMs: deps.slow?.clientDelayMs ?? DELAYS.minDelayMs };
    this.#network = new ClientNetwork(queue, random.fork("network"), delays, (id) => this.#processOf(id));
  }

  get forgetsConnections(): boolean {
    return this.#deps.forgetsConnections === true;
  }

  get nowMs(): number {
    return this.#deps.queue.nowMs;
  }

  after(ms: number, run: () => void): Cancel {
    return this.#deps.queue.after(ms, run);
  }

  random(client: number): Prng {
    return this.#deps.random.fork(`client ${client}`);
  }

  members(): readonly bigint[] {
    const { current, configuration } = this.#deps.cluster;
    const known = current.filter(({ id }) => configuration.voters.has(id) || configuration.learners.has(id));
    const offered = known.filter(({ id }) => this.#only?.has(id) !== false);
    return offered.map(({ id }) => id);
  }

  endpoints(): readonly string[] {
    return this.#deps.cluster.current.map(({ slot }) => clientUrlOf(slot));
  }

  memberAt(url: string): bigint | undefined {
    return this.#deps.cluster.current.find(({ slot }) => clientUrlOf(slot) === url)?.id;
  }

  connect(member: bigint, options?: ConnectOptions): Connection {
    return this.#network.connect(member, options);
  }

  /** The simulator's own shared connection to a member. */
  connection(member: bigint): Connection {
    return this.#own.getOrInsertComputed(member, () => this.#network.connect(member));
  }

  /** Restricts the protocol-level watchers to these members. Clients must find healthy members by themselves. */
  restrictTo(members: ReadonlySet<bigint>): void {
    this.#only = members;
  }

  processEnded(id: bigint): void {
    this.#network.processEnded(id);
  }

  /** Breaks the connections of a member's clients. */
  reset(id: bigint): void {
    this.#network.reset(id);
  }

  forget(share: number): void {
    this.#network.forget(share);
  }

  #processOf(id: bigint): CallHost | undefined {
    const { cluster } = this.#deps;
    const { running, isLost } = cluster.roster.byId(id) ?? {};
    // A server accepts clients only once it is published, which a member on a lost disk never is.
    if (running === undefined || isLost || running.server.refusesConnections) return undefined;
    const { server, clock } = running;
    /** Runs on the process's own clock, in FIFO order. */
    const soon = (run: () => void): unknown => clock.after(0, () => cluster.guard(id, run));
    return {
      open: (path, sink, proposals, headers) => {
        let call: SimCall | undefined;
        soon(() => {
          call = server.open(path, sink, proposals, headers);
        });
        return {
          receive: (bytes) => void soon(() => call?.take(bytes)),
          cancel: () => void soon(() => call?.cancel()),
          drained: () => void soon(() => call?.drained()),
        };
      },
    };
  }
}

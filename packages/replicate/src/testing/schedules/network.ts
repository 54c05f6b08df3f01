/**
 * The simulated network, which behaves like the HTTP transport. Each link has its own delay, and keeps the order of its
 * messages. A snapshot has a connection of its own, so it can overlap with others and outlive its sender's leadership.
 *
 * If links are scarce, each has a rate, and only the messages that share a stream in `rafthttp` keep their order.
 */
import { type Message, MessageType, sizeMessage } from "@quorate/proto";
import { payloadsSize } from "@quorate/raft";
import { pickChannel } from "@quorate/rafthttp";
import type { OpenTransport, Receiver, StateSink } from "../../ports.ts";
import type { EventLoop } from "./clock.ts";
import type { Context } from "./context.ts";
import { entriesReadBy } from "./node-meters.ts";
import { SCALE } from "./scarcity.ts";
import { ThinLink } from "./thin-link.ts";

const STREAMS = { msgapp: true, message: true };
/** The work for one message must not grow with the log. */
const MAX_ENTRIES_READ = 10;

type Endpoint = {
  readonly id: number;
  readonly loop: EventLoop;
  readonly receiver: Receiver;
  readonly url: string;
  /** The URLs of the added peers, and of the other replicas that have made contact. No others can be reached. */
  readonly peers: Map<bigint, string>;
  readonly remotes: Map<bigint, string>;
  /** Fails the snapshots that are on their way to this endpoint. */
  readonly incoming: Set<() => void>;
};

type Link = {
  readonly delayMs: number;
  readonly thin: ThinLink | undefined;
  lastArrivalMs: number;
  cutUntilMs: number;
};

export type NetworkDeps = {
  readonly mayConnect: (from: number, to: number) => boolean;
  readonly onSent: (from: number, message: Message) => void;
  readonly onDelivered: (from: number, message: Message, sentMs: number) => void;
};

export class Network {
  readonly #context: Context;
  readonly #deps: NetworkDeps;
  readonly #endpoints = new Map<number, Endpoint>();
  readonly #links: Link[][] = [];

  constructor(context: Context, deps: NetworkDeps) {
    this.#context = context;
    this.#deps = deps;
  }

  transport(loop: EventLoop, hasStreams: boolean): OpenTransport {
    return async ({ id, url }, receiver) => {
      const [peers, remotes] = [new Map<bigint, string>(), new Map<bigint, string>()];
      const self: Endpoint = { id: Number(id), loop, receiver, url, peers, remotes, incoming: new Set() };
      this.#endpoints.set(self.id, self);
      const sendSnapshot = (message: Message, state?: AsyncIterable<Uint8Array>): void =>
        this.#sendSnapshot(self, message, state);
      return {
        send: (messages) => {
          for (const message of messages)
            if (message.type === MessageType.MsgSnap) sendSnapshot(message);
            else this.#send(self, message);
        },
        ...(hasStreams ? { sendSnapshot } : {}),
        addPeer: (peer, at) => void (peers.has(peer) || peers.set(peer, at)),
        removePeer: (peer) => {
          peers.delete(peer);
          remotes.delete(peer);
        },
        close: async () => this.close(self.id, true),
      };
    };
  }

  /** Closes a replica's connections. Its peers notice that if its machine is still up, and refuses new ones. */
  close(id: number, isNoticed: boolean): void {
    const closed = this.#endpoints.get(id);
    if (closed === undefined) return;
    this.#endpoints.delete(id);
    for (const fail of closed.incoming) fail();
    for (const link of [...(this.#links[id] ?? []), ...this.#links.map((links) => links[id])])
      if (!isNoticed) for (const stream of Object.keys(STREAMS)) link?.thin?.drop(stream);
    for (const peer of isNoticed ? this.#endpoints.values() : [])
      if (this.#isUp(id, peer.id)) this.#carry(closed, peer, () => peer.receiver.reportDown?.(BigInt(id)));
  }

  cut(from: number, to: number, ms: number): void {
    this.#link(from, to).cutUntilMs = this.#context.clock.nowMs + ms;
  }

  #link(from: number, to: number): Link {
    const { plan, prng } = this.#context;
    this.#links[from] ??= [];
    this.#links[from][to] ??= {
      delayMs: prng.below(prng.pick([2, plan.linkMs])),
      thin: this.#newThinLink(),
      lastArrivalMs: 0,
      cutUntilMs: 0,
    };
    return this.#links[from][to];
  }

  #newThinLink(): ThinLink | undefined {
    const context = this.#context;
    const { links } = context.plan.scarcity;
    if (links === undefined) return undefined;
    const bytesPerMs = links.bytesPerMs * context.prng.pick([1, 1, 1, 2]);
    return new ThinLink(context.clock, () => (context.conditions === "calm" ? 1e6 : bytesPerMs));
  }

  #isUp(from: number, to: number): boolean {
    const { clock, isCalm } = this.#context;
    return (isCalm || this.#link(from, to).cutUntilMs <= clock.nowMs) && this.#deps.mayConnect(from, to);
  }

  #isOpen(endpoint: Endpoint): boolean {
    return this.#endpoints.get(endpoint.id) === endpoint;
  }

  #dial(from: Endpoint, to: bigint): Endpoint | undefined {
    const url = from.peers.get(to) ?? from.remotes.get(to);
    const isReachable = this.#isOpen(from) && url !== undefined && this.#isUp(from.id, Number(to));
    const endpoint = this.#endpoints.get(Number(to));
    return isReachable && endpoint?.url === url ? endpoint : undefined;
  }

  #carry(from: Endpoint, to: Endpoint, arrive: () => void): void {
    const { clock, conditions, plan } = this.#context;
    const link = this.#link(from.id, to.id);
    const delayMs = { faulty: link.delayMs, scarce: plan.scarcity.demand?.delayMs ?? 0, calm: 0 }[conditions];
    const routerMs = link.thin?.isBusy ? (plan.scarcity.links?.routerMs ?? 0) : 0;
    link.lastArrivalMs = Math.max(link.lastArrivalMs, clock.nowMs + 1 + delayMs + routerMs);
    clock.at(link.lastArrivalMs, () => to.loop.post(() => this.#isOpen(to) && arrive()));
  }

  #send(from: Endpoint, message: Message): void {
    const to = this.#dial(from, message.to);
    if (to === undefined) return from.receiver.reportUnreachable(message.to);
    const { clock, plan, isCalm } = this.#context;
    const { nowMs } = clock;
    const { thin } = this.#link(from.id, to.id);
    const carry = (): void => this.#carry(from, to, () => this.#deliver(from, to, message, nowMs));
    this.#deps.onSent(from.id, message);
    if (this.#context.goesWrong(plan.lossRate)) return;
    if (thin === undefined) return carry();
    const stream = pickChannel(message, STREAMS);
    if (!isCalm && thin.queued(stream) >= plan.scarcity.links!.queue) {
      this.#context.note("full stream");
      return from.receiver.reportUnreachable(message.to);
    }
    thin.send(stream, sizeMessage(message) + (SCALE - 1) * payloadsSize(message.entries), carry);
  }

  #deliver(from: Endpoint, to: Endpoint, message: Message, sentMs: number): boolean {
    if (to.receiver.isIdRemoved(BigInt(from.id))) {
      this.#carry(to, from, () => from.receiver.removed());
      return false;
    }
    to.remotes.set(BigInt(from.id), from.url);
    try {
      const count = entriesReadBy(() => to.receiver.process(message));
      if (count > MAX_ENTRIES_READ)
        this.#context.fail("load", `replica ${to.id} reads ${count} entries for one message`);
    } catch (error) {
      // A replica that is starting or stopping refuses messages with a coded error.
      if (!("code" in (error as object))) throw error;
      return false;
    }
    this.#deps.onDelivered(from.id, message, sentMs);
    return true;
  }

  #sendSnapshot(from: Endpoint, message: Message, state: AsyncIterable<Uint8Array> | undefined): void {
    const to = this.#dial(from, message.to);
    const report = (isDelivered = false): void => {
      to?.incoming.delete(report);
      from.loop.after(1, () => from.receiver.reportSnapshot(message.to, isDelivered ? "finish" : "failure"));
    };
    if (to === undefined) return report();
    if (to.incoming.size > 0) this.#context.note("overlapping transfers");
    to.incoming.add(report);
    void this.#transfer(from, to, message, state).then((isDelivered) => to.incoming.has(report) && report(isDelivered));
  }

  /** The sender reads ahead into the connection's buffers, so a transfer can also end after its sender has exited. */
  async #transfer(from: Endpoint, to: Endpoint, message: Message, state?: AsyncIterable<Uint8Array>): Promise<boolean> {
    const context = this.#context;
    const sentMs = context.clock.nowMs;
    const chunkMs = context.prng.below(context.plan.chunkMs);
    const travel = async (): Promise<void> => {
      await to.loop.sleep(context.isCalm ? 1 : chunkMs);
      const isBroken = context.goesWrong(this.#isUp(from.id, to.id) ? context.plan.breakRate : 0.2);
      if (isBroken || !this.#isOpen(to)) throw new Error("the connection broke");
    };
    const { thin } = this.#link(from.id, to.id);
    let sink: StateSink | undefined;
    try {
      const chunks: Uint8Array[] = [];
      for await (const chunk of state ?? []) chunks.push(chunk);
      await travel();
      for (const chunk of chunks) {
        sink ??= await to.receiver.createState!(message.snapshot!.metadata.index);
        if (thin !== undefined) await new Promise<void>((sent) => thin.send(message, SCALE * chunk.length, sent));
        await sink.write(chunk);
        chunk.fill(0);
        await travel();
      }
      await sink?.commit();
      // A user's transport need not deliver the message at once.
      if (context.goesWrong(context.plan.plainRate)) await travel();
    } catch {
      context.note("broken transfer");
      await sink?.abort();
      return false;
    }
    context.note(
      sink ? "streamed snapshot" : "inline snapshot",
      `${message.snapshot?.metadata.index} from ${from.id} to ${to.id}`,
    );
    return this.#isOpen(to) && this.#deliver(from, to, message, sentMs);
  }
}

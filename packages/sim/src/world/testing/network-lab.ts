/** Shared by the network tests: a host that records its callbacks, and realistic messages. */
import { Prng } from "@quorate/base";
import {
  encodeMessage,
  type Message,
  MessageType,
  newEntry,
  newMessage,
  newSnapshot,
  newSnapshotMetadata,
} from "@quorate/proto";
import type { NetworkOptions } from "../../plan/plan.ts";
import type { TraceEvent } from "../../trace/trace-event.ts";
import { EventQueue } from "../event-queue.ts";
import { type NetworkHost, SimNetwork } from "../network.ts";

export const QUIET: NetworkOptions = {
  minDelayMs: 1,
  meanDelayMs: 5,
  loss: 0,
  duplicate: 0,
  replay: 0,
  level: "messages",
};

export type Arrival = { readonly ms: number; readonly to: bigint; readonly message: Message };

export class NetworkLab implements NetworkHost<string> {
  readonly world: EventQueue = new EventQueue();
  readonly network: SimNetwork<string>;
  readonly arrivals: Arrival[] = [];
  readonly snapshots: { readonly to: bigint; readonly message: Message; readonly image: string }[] = [];
  /** Counts all messages and snapshots, even if a test clears the lists. */
  received = 0;
  /** "at>peer" of each report. */
  readonly unreachables: string[] = [];
  readonly outcomes: string[] = [];
  readonly removalReports: bigint[] = [];
  readonly down: Set<bigint> = new Set();
  /** Members that all others regard as removed. */
  readonly removedIds: Set<bigint> = new Set();
  readonly trace: TraceEvent[] = [];
  /** Called before an arrival is recorded. */
  onReceive: ((message: Message) => void) | undefined;

  constructor(options: Partial<NetworkOptions> = {}, seed: number | string = 1) {
    const sink = { active: true, emit: (event: TraceEvent) => void this.trace.push(event) };
    this.network = new SimNetwork(this.world, new Prng(seed), { ...QUIET, ...options }, this, sink);
  }

  /** Messages that were sent, and have neither arrived nor been lost. */
  get inFlight(): number {
    const { sent, copies, delivered, lost } = this.network.counts;
    return sent + copies - delivered - lost;
  }

  run(ms: number): void {
    this.world.runFor(ms);
  }

  end(id: bigint): void {
    this.down.add(id);
    this.network.processEnded(id);
  }

  start(id: bigint): void {
    this.down.delete(id);
  }

  /** The indexes of the messages that a member has received, in order. */
  indexesAt(to: bigint): number[] {
    return this.arrivals.filter((arrival) => arrival.to === to).map(({ message }) => message.index);
  }

  isUp(id: bigint): boolean {
    return !this.down.has(id);
  }

  laneOf(id: bigint): string {
    return `m${id}`;
  }

  receive(to: bigint, message: Message): void {
    this.onReceive?.(message);
    this.received++;
    this.arrivals.push({ ms: this.world.nowMs, to, message });
  }

  receiveSnapshot(to: bigint, message: Message, image: string): void {
    this.received++;
    this.snapshots.push({ to, message, image });
  }

  unreachable(at: bigint, peer: bigint): void {
    this.unreachables.push(`${at}>${peer}`);
  }

  snapshotSent(at: bigint, peer: bigint, outcome: "finish" | "failure"): void {
    this.outcomes.push(`${at}>${peer} ${outcome}`);
  }

  refuses(to: bigint, from: bigint): boolean {
    return !this.removedIds.has(to) && this.removedIds.has(from);
  }

  removed(from: bigint): void {
    this.removalReports.push(from);
  }
}

/** A message that only carries a number, in `index`. */
export function heartbeat(from: bigint, to: bigint, index: number): Message {
  return newMessage({ type: MessageType.MsgHeartbeat, from, to, term: 3, index });
}

export function snapshotMessage(from: bigint, to: bigint, index: number): Message {
  const snapshot = newSnapshot({ metadata: newSnapshotMetadata({ index, term: 2 }) });
  return newMessage({ type: MessageType.MsgSnap, from, to, term: 3, snapshot });
}

/** Message types between peers, except appends and snapshots. */
const TYPES = [
  MessageType.MsgProp,
  MessageType.MsgAppResp,
  MessageType.MsgVote,
  MessageType.MsgVoteResp,
  MessageType.MsgHeartbeat,
  MessageType.MsgHeartbeatResp,
  MessageType.MsgTransferLeader,
  MessageType.MsgTimeoutNow,
  MessageType.MsgReadIndex,
  MessageType.MsgReadIndexResp,
  MessageType.MsgPreVote,
  MessageType.MsgPreVoteResp,
];

/** Draws a leader's messages to one follower: mostly consecutive appends, mixed with all other types. */
export class MessageSource {
  readonly #prng: Prng;
  readonly #ends: { readonly from: bigint; readonly to: bigint };
  #term = 1;
  #index = 0;
  #lastTerm = 1;

  constructor(prng: Prng, ends: { readonly from: bigint; readonly to: bigint }) {
    this.#prng = prng;
    this.#ends = ends;
  }

  draw(): Message {
    return this.#prng.chance(0.5) ? this.#append() : this.#other();
  }

  #append(): Message {
    const prng = this.#prng;
    if (prng.chance(0.1)) this.#term++;
    if (prng.chance(0.1)) this.#index = Math.max(0, this.#index - prng.below(3));
    const index = this.#index;
    const entries = Array.from({ length: prng.below(4) }, (_, i) =>
      newEntry({ term: this.#term, index: index + i + 1, data: drawBytes(prng, prng.below(60)) }),
    );
    const logTerm = this.#lastTerm;
    this.#index += entries.length;
    if (entries.length > 0) this.#lastTerm = this.#term;
    const commit = prng.below(index + 1);
    return newMessage({ type: MessageType.MsgApp, ...this.#ends, term: this.#term, logTerm, index, entries, commit });
  }

  #other(): Message {
    const prng = this.#prng;
    const type = prng.pick(TYPES);
    return newMessage({
      type,
      ...this.#ends,
      term: this.#term,
      logTerm: prng.below(5),
      index: prng.below(1_000),
      commit: prng.below(1_000),
      reject: prng.chance(0.3),
      rejectHint: prng.below(100),
      context: prng.chance(0.5) ? drawBytes(prng, 8) : undefined,
      entries: type === MessageType.MsgProp ? [newEntry({ data: drawBytes(prng, prng.below(100)) })] : [],
    });
  }
}

/** Encodes each message as hex, for comparison. */
export function textsOf(messages: readonly Message[]): string[] {
  return messages.map((m) => encodeMessage(m).toHex());
}

function drawBytes(prng: Prng, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => prng.below(256));
}

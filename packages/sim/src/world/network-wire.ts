/**
 * What all links of the peer network share: time, the members, the counters and the trace. It tracks incarnations, so
 * that a report reaches only the process that it is meant for.
 */
import { type Message, messageTypeName } from "@quorate/proto";
import type { NetworkOptions } from "../plan/plan.ts";
import type { Lane, TraceKind, TraceSink } from "../trace/trace-event.ts";
import type { Timeline } from "./event-queue.ts";
import type { Path } from "./network-path.ts";

/**
 * The members as the network sees them. They are called only from timeline events, never from inside their own calls. A
 * paused process is called too, and its host buffers the input until it resumes.
 */
export interface NetworkHost<Image> {
  /** Whether the member has a process, paused or not. */
  isUp(id: bigint): boolean;
  laneOf(id: bigint): Lane;
  receive(to: bigint, message: Message): void;
  /** A MsgSnap with its complete image. */
  receiveSnapshot(to: bigint, message: Message, image: Image): void;
  /** Reports to `at` that a message to `peer` was not delivered. Not every loss is reported. */
  unreachable(at: bigint, peer: bigint): void;
  /** The outcome of a `sendSnapshot` by `at`. It is reported exactly once, unless the process exits first. */
  snapshotSent(at: bigint, peer: bigint, outcome: "finish" | "failure"): void;
  /** Whether `to` knows that `from` has been removed from the cluster, and rejects its messages. */
  refuses(to: bigint, from: bigint): boolean;
  /** A peer has notified `from` that it has been removed. */
  removed(from: bigint): void;
}

export type NetworkCounts = {
  /** Messages and snapshots handed to the network. */
  sent: number;
  /** Duplicates and replays. */
  copies: number;
  delivered: number;
  lost: number;
};

/** A sender, a receiver, and the paths in both directions. */
export type Ends = { readonly from: bigint; readonly to: bigint; readonly path: Path; readonly back: Path };

/** The metadata of a message in flight, for the trace and for reports. */
export type Envelope = {
  readonly id: number;
  readonly what: string;
  readonly term: number;
  readonly index: number;
  /** The incarnation of its sender. */
  readonly sender: number;
};

/** Why a message is dropped, as the trace prints it. */
export type Obstacle = "cut off" | "by chance" | "nobody is there" | "of a removed member";

export class Wire<Image> {
  readonly timeline: Timeline;
  readonly options: NetworkOptions;
  readonly host: NetworkHost<Image>;
  readonly counts: NetworkCounts = { sent: 0, copies: 0, delivered: 0, lost: 0 };
  /** Turns off random loss, duplicates and replays. */
  isHealed = false;
  /** The latest time at which a member has given up a forgotten connection. */
  forgottenUntilMs = 0;
  readonly #trace: TraceSink;
  readonly #incarnations = new Map<bigint, number>();
  #nextId = 1;

  constructor(timeline: Timeline, options: NetworkOptions, host: NetworkHost<Image>, trace: TraceSink) {
    this.timeline = timeline;
    this.options = options;
    this.host = host;
    this.#trace = trace;
  }

  /** Counts the processes of this member that have exited. */
  incarnation(id: bigint): number {
    return this.#incarnations.get(id) ?? 0;
  }

  processEnded(id: bigint): void {
    this.#incarnations.set(id, this.incarnation(id) + 1);
  }

  /** Calls `report` after `ms`, if the given incarnation (by default the current one) is still running. */
  notify(id: bigint, ms: number, report: () => void, incarnation: number = this.incarnation(id)): void {
    this.timeline.after(ms, () => {
      if (this.incarnation(id) === incarnation && this.host.isUp(id)) report();
    });
  }

  /** A member gives up a forgotten connection after `ms`. */
  noticesForgotten(ms: number): void {
    this.forgottenUntilMs = Math.max(this.forgottenUntilMs, this.timeline.nowMs + ms);
  }

  /** Notifies the process that sent the message. */
  reportUnreachable({ from, to }: Ends, envelope: Envelope, ms: number): void {
    this.notify(from, ms, () => this.host.unreachable(from, to), envelope.sender);
  }

  /** Notifies the sender of its removal. That is a response, so it is delayed, and lost if the way back is cut. */
  reportRemoved({ from, back }: Ends): void {
    if (back.isOpen) this.notify(from, back.drawDelay(), () => this.host.removed(from));
  }

  /** Why a message that has crossed the path is dropped; undefined if it is delivered. */
  obstacle(ends: Ends, wasOpen: boolean): Obstacle | undefined {
    const { from, to, path } = ends;
    if (!wasOpen || !path.isOpen) return "cut off";
    if (!this.isHealed && path.random.chance(this.options.loss)) return "by chance";
    if (!this.host.isUp(to)) return "nobody is there";
    if (!this.host.refuses(to, from)) return undefined;
    this.reportRemoved(ends);
    return "of a removed member";
  }

  /** Counts and traces an outgoing message. */
  sent(ends: Ends, m: Message): Envelope {
    this.counts.sent++;
    const index = m.snapshot?.metadata.index ?? m.index;
    const sender = this.incarnation(ends.from);
    const envelope = { id: this.#nextId++, what: messageTypeName(m.type), term: m.term, index, sender };
    if (this.#trace.active) this.#emit("send", ends.from, ends.to, envelope, envelope.what);
    return envelope;
  }

  arrived(ends: Ends, envelope: Envelope): void {
    this.counts.delivered++;
    if (this.#trace.active) this.#emit("arrive", ends.to, ends.from, envelope, envelope.what);
  }

  lost(ends: Ends, envelope: Envelope, why: string): void {
    this.counts.lost++;
    if (this.#trace.active) this.#emit("lose", ends.from, ends.to, envelope, `${envelope.what}: ${why}`);
  }

  /** Traces the start or the end of a network fault. */
  fault(kind: TraceKind, text: () => string): void {
    if (this.#trace.active) this.#trace.emit({ ms: this.timeline.nowMs, lane: "net", kind, text: text() });
  }

  #emit(kind: TraceKind, at: bigint, other: bigint, envelope: Envelope, text: string): void {
    const { host, timeline } = this;
    const { id, what, term, index } = envelope;
    const [lane, to] = [host.laneOf(at), host.laneOf(other)];
    this.#trace.emit({ ms: timeline.nowMs, lane, kind, text, to, id, what, term, index });
  }
}

/**
 * Messages that are each sent in their own request, as by rafthttp's pipeline and snapshot sender: a bounded queue, and
 * a few concurrent requests. A request ends with a response, an error or a timeout. Only a response proves delivery; a
 * request that failed may have been delivered too.
 */
import { RingQueue } from "@quorate/base";
import { decodeMessage, encodeMessage, type Message } from "@quorate/proto";
import { DEFAULT_LIMITS, RequestWatchdog, STALLED_READ_TIMEOUTS } from "@quorate/rafthttp";
import { drawExponential } from "./network-path.ts";
import type { Ends, Envelope, Wire } from "./network-wire.ts";

export type PipelineLimits = {
  readonly waiting: number;
  readonly active: number;
  /** The number of chunks in a body. The connection may break after each. */
  readonly pieces: number;
  /** The mean time per chunk, in addition to the path's delay. */
  readonly meanPieceMs: number;
};

export const MESSAGES: PipelineLimits = {
  waiting: DEFAULT_LIMITS.pipelineQueue,
  active: DEFAULT_LIMITS.pipelineWorkers,
  pieces: 1,
  meanPieceMs: 0,
};
/** Raft sends one at a time. */
export const SNAPSHOTS: PipelineLimits = { waiting: 4, active: 4, pieces: 4, meanPieceMs: 25 };

/** How long an idle connection is kept. */
const IDLE_MS = 10_000;

/** A snapshot's image on a slow link. */
export type Transfer = {
  readonly bytes: number;
  /** Called after each segment. Returns the reason for which the sender aborts the transfer, if any. */
  readonly onSegment: () => string | undefined;
  /** The same, but called from time to time while no segment leaves. */
  readonly onStall: () => string | undefined;
};

type Post<Image> = {
  readonly envelope: Envelope;
  readonly bytes: Uint8Array;
  /** Set for a snapshot. */
  readonly image: Image | undefined;
  readonly transfer: Transfer | undefined;
  readonly receiver: number;
  wasOpen: boolean;
  missing: number;
  /** It has been delivered or lost, and only its outcome is still to be reported. */
  isSettled: boolean;
};

export class Pipeline<Image> {
  readonly #wire: Wire<Image>;
  readonly #ends: Ends;
  readonly #limits: PipelineLimits;
  readonly #waiting: RingQueue<Post<Image>>;
  readonly #active = new Set<Post<Image>>();
  readonly #lostRequests: RequestWatchdog;
  /** Until then the next request takes an idle connection that is dead. */
  #deadIdleUntilMs = 0;

  constructor(wire: Wire<Image>, ends: Ends, limits: PipelineLimits) {
    this.#wire = wire;
    this.#ends = ends;
    this.#limits = limits;
    this.#waiting = new RingQueue(limits.waiting);
    this.#lostRequests = new RequestWatchdog(DEFAULT_LIMITS.readTimeoutMs, (ms, wake) => wire.timeline.after(ms, wake));
  }

  send(envelope: Envelope, m: Message, image?: Image, transfer?: Transfer): void {
    const post: Post<Image> = {
      envelope,
      bytes: encodeMessage(m),
      image,
      transfer,
      receiver: this.#wire.incarnation(this.#ends.to),
      wasOpen: true,
      missing: this.#limits.pieces,
      isSettled: false,
    };
    if (!this.#waiting.push(post)) {
      this.#active.add(post);
      this.#lose(post, "too much waits", 0);
    }
    this.#startNext();
  }

  /** Fails the active requests. */
  reset(why: string): void {
    for (const post of this.#active) {
      if (post.isSettled) this.#fail(post, 0);
      else this.#lose(post, why, 0);
    }
  }

  /** The connection of each active request dies silently with this chance, and so does the idle one. */
  forget(chance: number): void {
    const { random } = this.#ends.path;
    for (const post of this.#active) if (!post.isSettled && random.chance(chance)) this.#forget(post, true);
    if (random.chance(chance)) this.#deadIdleUntilMs = this.#wire.timeline.nowMs + IDLE_MS;
  }

  /** A request that has been sent completely may still arrive. */
  senderEnded(): void {
    const cutShort = [...this.#active].filter(({ isSettled, missing }) => !isSettled && missing > 1);
    for (const post of [...this.#waiting.drain(), ...cutShort]) this.#lose(post, "the sender's process ended", 0);
    this.#active.clear();
  }

  #startNext(): void {
    if (this.#active.size >= this.#limits.active) return;
    const post = this.#waiting.shift();
    if (post === undefined) return;
    this.#active.add(post);
    post.wasOpen = this.#ends.path.isOpen;
    if (this.#wire.timeline.nowMs >= this.#deadIdleUntilMs) return this.#sendPiece(post);
    this.#deadIdleUntilMs = 0;
    this.#forget(post, false);
  }

  /** A message times out. For a snapshot, the transport's own code decides when the sender gives up. */
  #forget(post: Post<Image>, hasBegun: boolean): void {
    const { readTimeoutMs } = DEFAULT_LIMITS;
    if (post.image === undefined) return this.#lose(post, "forgotten", readTimeoutMs);
    const { timeline, host } = this.#wire;
    const { to, path, back } = this.#ends;
    const droppedMs = timeline.nowMs + (hasBegun ? STALLED_READ_TIMEOUTS * readTimeoutMs : 0);
    post.isSettled = true;
    this.#wire.lost(this.#ends, post.envelope, "forgotten");
    const giveUp = (): void => {
      this.#wire.noticesForgotten(0);
      this.#fail(post, 0);
    };
    this.#lostRequests.watch({
      progress: () => 0,
      isSending: () => true,
      inquire: (done) => {
        if (this.#active.has(post) && post.transfer?.onStall() !== undefined) giveUp();
        else if (path.isOpen && back.isOpen && host.isUp(to)) done(timeline.nowMs < droppedMs ? "open" : "gone");
        else done("unreachable");
      },
      giveUp,
    });
  }

  #sendPiece(post: Post<Image>): void {
    const { path } = this.#ends;
    const { pieces, meanPieceMs } = this.#limits;
    if (path.isTooLarge(post.image === undefined ? post.bytes.length : Number.POSITIVE_INFINITY))
      return this.#lose(post, "too large", DEFAULT_LIMITS.readTimeoutMs);
    const depart = (): void =>
      path.carry(path.drawDelay() + drawExponential(path.random, meanPieceMs), () => {
        if (!post.isSettled) this.#arrive(post);
      });
    path.transmit((post.bytes.length + (post.transfer?.bytes ?? 0)) / pieces, depart, () => {
      const abort = this.#active.has(post) && !post.isSettled ? post.transfer?.onSegment() : undefined;
      if (abort !== undefined) this.#lose(post, abort, 0);
      return !post.isSettled;
    });
  }

  #arrive(post: Post<Image>): void {
    const wire = this.#wire;
    const { to, back } = this.#ends;
    const isSame = post.receiver === wire.incarnation(to);
    const obstacle = wire.obstacle(this.#ends, post.wasOpen) ?? (isSame ? undefined : "nobody is there");
    const answerMs = back.isOpen && obstacle !== "cut off" ? back.drawDelay() : DEFAULT_LIMITS.readTimeoutMs;
    if (obstacle !== undefined) return this.#lose(post, obstacle, answerMs);
    if (post.image !== undefined) this.#ends.path.countSegment();
    if (--post.missing > 0) return this.#sendPiece(post);
    post.isSettled = true;
    if (back.isOpen) wire.notify(this.#ends.from, answerMs, () => this.#end(post, true));
    else this.#fail(post, answerMs);
    wire.arrived(this.#ends, post.envelope);
    const message = decodeMessage(post.bytes);
    if (post.image === undefined) wire.host.receive(to, message);
    else wire.host.receiveSnapshot(to, message, post.image);
  }

  #lose(post: Post<Image>, why: string, reportMs: number): void {
    post.isSettled = true;
    this.#wire.lost(this.#ends, post.envelope, why);
    this.#fail(post, reportMs);
  }

  #fail(post: Post<Image>, ms: number): void {
    this.#wire.notify(this.#ends.from, ms, () => this.#end(post, false));
  }

  /** Reports the outcome to raft, and starts the next request. */
  #end(post: Post<Image>, isTaken: boolean): void {
    if (!this.#active.delete(post)) return;
    if (isTaken) this.#lostRequests.responded();
    const { host } = this.#wire;
    const { from, to } = this.#ends;
    if (!isTaken) host.unreachable(from, to);
    if (post.image !== undefined) host.snapshotSent(from, to, isTaken ? "finish" : "failure");
    this.#startNext();
  }
}

/**
 * How much the peer may send: the receiving windows of a connection and of its streams, and what they are for, the octets of requests that
 * are in our hands. The connection's window is given back at once, so that one call that is not read holds up no other. Where requests pile
 * up (`#maxHeldBytes`) new ones may send only what a small request takes, and the open ones go on a few at a time, oldest first: the sender
 * waits, nothing fails, and somebody can always finish.
 *
 *     wide --too much held: SETTINGS--> narrow --little held, nobody waits: SETTINGS--> wide
 */
import type { SerialMap } from "@quorate/base";
import { ConnectionError } from "./connection-error.ts";
import { DEFAULT_WINDOW, ErrorCode, Setting } from "./frame.ts";
import { type Holdings, newHoldings } from "./holdings.ts";
import type { Limits } from "./limits.ts";
import type { Sender } from "./sender.ts";
import type { Stream } from "./stream.ts";

export type IntakeOptions = {
  readonly limits: Limits;
  /** The largest request: what a stream that is let in may bring. */
  readonly maxRequestBytes: number;
  /** Of all connections that share their limit. */
  readonly holdings: Holdings;
};

/** The window of a new stream while it is narrow: a small request needs no leave. */
const NARROW_WINDOW_BYTES = 4 * 1024;
/** Requests that go on however much is held: without them nothing might ever finish. */
const MIN_ADMITTED = 8;
/** What a connection may hold however much others do. */
const MIN_HELD_BYTES = 4 * 1024 * 1024;

export class Intake<C> {
  readonly #options: IntakeOptions;
  readonly #sender: Sender<C>;
  readonly #streams: Pick<SerialMap<Stream<C>>, "values">;
  #window: number;
  #credit = 0;
  /** SETTINGS of ours that the peer has not acknowledged. Until then it may send by the ones before: so much more on each stream. */
  #unacknowledged = 1;
  #allowance: number;
  #holdings: Holdings;
  #heldBytes = 0;
  /** Of these, in requests that are whole: they go away without another octet of the peer. */
  #wholeBytes = 0;
  #isNarrow = false;
  /** While it is narrow: unfinished requests that may send on, and those that wait for it. */
  readonly #admitted = new Set<Stream<C>>();
  readonly #waiting = new Set<Stream<C>>();

  constructor(options: IntakeOptions, sender: Sender<C>, streams: Pick<SerialMap<Stream<C>>, "values">) {
    const { connectionWindowBytes, streamWindowBytes } = options.limits;
    this.#options = options;
    this.#holdings = options.holdings;
    this.#sender = sender;
    this.#streams = streams;
    this.#window = Math.max(connectionWindowBytes, DEFAULT_WINDOW);
    this.#allowance = Math.max(0, DEFAULT_WINDOW - streamWindowBytes);
  }

  /** Octets of requests that are held. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The window that a new stream has. */
  get initialWindow(): number {
    return this.#isNarrow ? NARROW_WINDOW_BYTES : this.#options.limits.streamWindowBytes;
  }

  /** DATA came, `count` octets with its padding. @throws ConnectionError */
  received(count: number): void {
    this.#window -= count;
    if (this.#window < 0) throw new ConnectionError(ErrorCode.FlowControlError, "connection window exceeded");
    this.#credit += count;
    this.#giveBack();
  }

  /** The same on its stream; false when the peer went beyond its window. */
  receivedOn(stream: Stream<C>, count: number, isEnd: boolean): boolean {
    stream.receiveWindow -= count;
    if (this.#isNarrow && !isEnd && needsWindow(stream)) {
      this.#line(stream);
      this.#admit();
    }
    return stream.receiveWindow + this.#allowance >= 0;
  }

  /** `count` octets of the stream are used up: the peer may send as many again. */
  consume(stream: Stream<C>, count: number): void {
    stream.credit += count;
    if (stream.credit * 2 < this.#options.limits.streamWindowBytes || stream.isRemoteClosed || stream.isClosed) return;
    if (!this.#isNarrow || !this.#waiting.has(stream)) this.#grow(stream, 0);
  }

  /** The peer sends nothing more on the stream. */
  ended(stream: Stream<C>): void {
    if (!this.#isNarrow) return;
    this.#waiting.delete(stream);
    this.#admitted.delete(stream);
    this.#review();
  }

  /** `change` octets more, or fewer, are held of requests that are not whole, or not read. */
  hold(change: number): void {
    this.#heldBytes += change;
    this.#holdings.bytes += change;
    if (this.#isNarrow || this.#heldBytes > this.#maxHeldBytes) this.#review();
  }

  /** The connection ended: what its calls still hold counts for nobody else. */
  close(): void {
    this.#holdings.bytes -= this.#heldBytes;
    this.#holdings = newHoldings();
  }

  /** The same of requests that are whole. */
  holdWhole(change: number): void {
    this.#wholeBytes += change;
    this.hold(change);
  }

  /** The peer goes by our last SETTINGS but `#unacknowledged`. */
  acknowledged(): void {
    if (this.#unacknowledged === 0 || --this.#unacknowledged > 0) return;
    this.#allowance = 0;
    this.#review();
  }

  get #maxHeldBytes(): number {
    const { maxHeldBytes, maxHeldTogetherBytes } = this.#options.limits;
    const left = maxHeldTogetherBytes - (this.#holdings.bytes - this.#heldBytes);
    return Math.min(maxHeldBytes, Math.max(left, MIN_HELD_BYTES));
  }

  #review(): void {
    const { streamWindowBytes } = this.#options.limits;
    const maxHeldBytes = this.#maxHeldBytes;
    if (this.#unacknowledged === 0 && streamWindowBytes > NARROW_WINDOW_BYTES) {
      if (!this.#isNarrow && this.#heldBytes > maxHeldBytes) this.#narrow();
      else if (this.#isNarrow && this.#waiting.size === 0 && this.#heldBytes * 2 < maxHeldBytes) this.#widen();
    }
    this.#admit();
    this.#giveBack();
  }

  #narrow(): void {
    this.#isNarrow = true;
    this.#resize(NARROW_WINDOW_BYTES - this.#options.limits.streamWindowBytes);
    for (const stream of this.#streams.values()) {
      if (stream.isOpened && stream.isOneRequest && !stream.isRemoteClosed) this.#admitted.add(stream);
      else if (!stream.isRemoteClosed && needsWindow(stream)) this.#line(stream);
    }
  }

  #widen(): void {
    this.#isNarrow = false;
    this.#admitted.clear();
    this.#resize(this.#options.limits.streamWindowBytes - NARROW_WINDOW_BYTES);
  }

  /** SETTINGS_INITIAL_WINDOW_SIZE moves the windows of all open streams with it (RFC 9113 section 6.9.2). */
  #resize(change: number): void {
    this.#sender.settings([[Setting.InitialWindowSize, this.initialWindow]]);
    this.#unacknowledged++;
    this.#allowance = Math.max(0, -change);
    for (const stream of this.#streams.values()) stream.receiveWindow += change;
  }

  /** A stream of messages goes on as before; a single request waits for its turn. */
  #line(stream: Stream<C>): void {
    if (stream.isOneRequest) this.#waiting.add(stream);
    else this.#open(stream);
  }

  #admit(): void {
    while (this.#waiting.size > 0 && this.#admitted.size < this.#maxAdmitted()) {
      const [stream] = this.#waiting;
      if (stream === undefined) return;
      this.#waiting.delete(stream);
      this.#admitted.add(stream);
      this.#open(stream);
    }
  }

  #maxAdmitted(): number {
    const maxHeldBytes = this.#maxHeldBytes;
    const room = Math.floor((maxHeldBytes - this.#heldBytes) / this.#options.maxRequestBytes);
    return this.#wholeBytes * 2 > maxHeldBytes ? room : Math.max(room, MIN_ADMITTED);
  }

  /** Gives one stream the window that it would have had. */
  #open(stream: Stream<C>): void {
    stream.isOpened = true;
    this.#grow(stream, this.#options.limits.streamWindowBytes - NARROW_WINDOW_BYTES);
  }

  #grow(stream: Stream<C>, more: number): void {
    const increment = stream.credit + more;
    this.#sender.windowUpdate(stream.id, increment);
    stream.receiveWindow += increment;
    stream.credit = 0;
  }

  /** Not while too much is held and the peer has yet to hear that its streams have to wait. */
  #giveBack(): void {
    if (this.#credit * 2 < this.#options.limits.connectionWindowBytes) return;
    if (this.#unacknowledged > 0 && this.#heldBytes > this.#maxHeldBytes) return;
    this.#sender.windowUpdate(0, this.#credit);
    this.#window += this.#credit;
    this.#credit = 0;
  }
}

/** Whether the stream will need more than the narrow window, and did not get it yet. */
function needsWindow<C>(stream: Stream<C>): boolean {
  return !stream.isOpened && stream.receiveWindow * 2 < NARROW_WINDOW_BYTES;
}

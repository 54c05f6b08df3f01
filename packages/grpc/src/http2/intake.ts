/**
 * Inbound flow control. It manages the receive windows of a connection and its streams, and thereby limits the request
 * bytes that are held in memory. The connection's window is replenished as data arrives, even if no handler has read
 * the data yet. A call that stops reading therefore cannot block other calls. There are two modes:
 *
 * - Wide mode is the normal mode. The windows grow to suit the network (link-meter.ts), as long as few bytes are held
 *   and few streams are open.
 * - Narrow mode throttles requests. It begins when the held bytes exceed their limit. Each stream then gets only enough
 *   window for a small request. Larger requests wait in a queue, and are admitted (given a full window) a few at a
 *   time, oldest first. No request fails, and some request can always finish. Narrow mode ends when few bytes are held
 *   and the queue is empty.
 *
 * Each change of mode is announced to the peer with a SETTINGS frame.
 */
import type { SerialMap } from "@quorate/base";
import { ConnectionError } from "./connection-error.ts";
import { DEFAULT_WINDOW, ErrorCode, Setting } from "./frame.ts";
import { type Limits, newSharedUsage, type SharedUsage } from "./limits.ts";
import type { Sender } from "./sender.ts";
import type { Stream } from "./stream.ts";

export type IntakeOptions = {
  readonly limits: Limits;
  /** The size of the largest request that the peer may send. */
  readonly maxRequestBytes: number;
  /** The total usage of all connections that share a limit on buffered request bytes. */
  readonly holdings: SharedUsage;
};

/** The initial stream window while too many request bytes are buffered ("narrow mode"). It fits a small request. */
const NARROW_WINDOW_BYTES = 4 * 1024;
/** Even above the limit on buffered bytes, this many requests may keep uploading, so that some of them can finish. */
const MIN_ADMITTED = 8;
/** A connection may always hold this many request bytes, however much the other connections hold. */
const MIN_HELD_BYTES = 4 * 1024 * 1024;
/**
 * The window size as a multiple of the bytes in flight. A window is replenished only when half of it is used, so a
 * factor of 2 just sustains the current rate. A factor of 4 lets the rate rise.
 */
const WINDOW_PER_FLIGHT = 4;
/** `tick` returns received bytes to the window once this many have accumulated, so that a slow sender sees progress. */
const MIN_TICK_CREDIT = 16 * 1024;

export class Intake<C> {
  readonly #options: IntakeOptions;
  readonly #sender: Sender<C>;
  readonly #streams: Pick<SerialMap<Stream<C>>, "values" | "size">;
  /** Counts the frames that show data moving in either direction. */
  progress = 0;
  /** The next acknowledgement of SETTINGS counts as progress. */
  #isAckProgress = false;
  /** The sizes of the stream and connection windows while requests are not being throttled. */
  #streamBytes: number;
  #connectionBytes: number;
  /**
   * Whether the stream windows may grow. After they shrink, this stays false until the next `tick`. The delay is needed
   * because each change takes a SETTINGS frame, and peers limit the rate of SETTINGS frames.
   */
  #mayGrow = true;
  #window: number;
  #credit = 0;
  /**
   * The number of our SETTINGS frames that are not yet acknowledged. Until they are, the peer may still use the
   * previous stream window, which is larger by `#allowance` bytes.
   */
  #unacknowledged = 1;
  #allowance: number;
  #holdings: SharedUsage;
  #heldBytes = 0;
  /** The part of `#heldBytes` that is in complete requests. It is freed without further input from the peer. */
  #wholeBytes = 0;
  #isNarrow = false;
  /**
   * In narrow mode, `#admitted` holds the streams that have a full window. `#waiting` holds the streams next in line.
   */
  readonly #admitted = new Set<Stream<C>>();
  readonly #waiting = new Set<Stream<C>>();

  constructor(options: IntakeOptions, sender: Sender<C>, streams: Pick<SerialMap<Stream<C>>, "values" | "size">) {
    const { connectionWindowBytes, streamWindowBytes } = options.limits;
    this.#options = options;
    this.#holdings = options.holdings;
    this.#sender = sender;
    this.#streams = streams;
    this.#streamBytes = streamWindowBytes;
    this.#connectionBytes = connectionWindowBytes;
    this.#window = Math.max(connectionWindowBytes, DEFAULT_WINDOW);
    this.#allowance = Math.max(0, DEFAULT_WINDOW - streamWindowBytes);
  }

  /** The request bytes that this connection holds in memory. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The window that a new stream has. */
  get initialWindow(): number {
    return this.#isNarrow ? NARROW_WINDOW_BYTES : this.#streamBytes;
  }

  /**
   * Charges a DATA frame of `count` bytes, including padding, to the connection's window.
   * @throws ConnectionError if the peer has exceeded the window.
   */
  received(count: number): void {
    this.#window -= count;
    if (this.#window < 0) throw new ConnectionError(ErrorCode.FlowControlError, "connection window exceeded");
    this.#credit += count;
    this.progress++;
    if (this.#unacknowledged === 0 && this.#areWindowsTooLarge(this.#streamBytes)) this.#shrink();
    this.#replenishWindow();
  }

  /** Grows the receive windows to suit a network path with `flightBytes` in flight (its bandwidth-delay product). */
  fit(flightBytes: number): void {
    const { limits, maxRequestBytes } = this.#options;
    if (this.#isNarrow || this.#holdings.bytes * 2 > limits.maxHeldTogetherBytes) return;
    const wanted = Math.min(2 ** Math.ceil(Math.log2(WINDOW_PER_FLIGHT * flightBytes)), limits.maxWindowBytes);
    if (wanted > this.#connectionBytes) {
      this.#credit += wanted - this.#connectionBytes;
      this.#connectionBytes = wanted;
      this.#replenishWindow(1);
    }
    let bytes = Math.min(wanted, maxRequestBytes);
    while (this.#areWindowsTooLarge(bytes)) bytes >>= 1;
    if (bytes <= this.#streamBytes || this.#unacknowledged > 0 || !this.#mayGrow) return;
    const before = this.#streamBytes;
    this.#streamBytes = bytes;
    this.#resize(bytes - before);
  }

  /** Sends a pending WINDOW_UPDATE, and allows the windows to grow again. Call it about once a second. */
  tick(): void {
    this.#mayGrow = true;
    this.#replenishWindow(MIN_TICK_CREDIT);
  }

  /** Charges received DATA to its stream's window. Returns false if the peer has exceeded that window. */
  receivedOn(stream: Stream<C>, count: number, isEnd: boolean): boolean {
    stream.receiveWindow -= count;
    if (this.#isNarrow && !isEnd && needsWindow(stream)) {
      this.#requestWindow(stream);
      this.#admit();
    }
    // Shrinking the windows can make a stream's window negative. An empty frame is legal even then.
    return count === 0 || stream.receiveWindow + this.#allowance >= 0;
  }

  /** Credits `count` processed bytes to the stream. A WINDOW_UPDATE is sent once half a window has accumulated. */
  consume(stream: Stream<C>, count: number): void {
    stream.credit += count;
    if (stream.credit * 2 < this.#streamBytes || stream.isRemoteClosed || stream.isClosed) return;
    if (!this.#isNarrow || !this.#waiting.has(stream)) this.#grow(stream, 0);
  }

  /** Called when the peer will send no more on the stream. In narrow mode, a waiting stream may take its place. */
  ended(stream: Stream<C>): void {
    if (!this.#isNarrow) return;
    this.#waiting.delete(stream);
    this.#admitted.delete(stream);
    this.#review();
  }

  /** Adjusts the bytes held for incomplete or unread requests. */
  hold(change: number): void {
    this.#heldBytes += change;
    this.#holdings.bytes += change;
    if (this.#isNarrow || this.#heldBytes > this.#maxHeldBytes) this.#review();
  }

  /** The connection has closed: removes its bytes from the shared total. */
  close(): void {
    this.#holdings.bytes -= this.#heldBytes;
    this.#holdings = newSharedUsage();
  }

  /** Adjusts the bytes held for requests that have arrived completely. */
  holdWhole(change: number): void {
    this.#wholeBytes += change;
    this.hold(change);
  }

  /** Sends an empty SETTINGS frame, which the peer must acknowledge. That shows whether the peer is alive. */
  sendEmptySettings(isAckProgress = false): void {
    this.#isAckProgress ||= isAckProgress;
    this.#sender.settings([]);
    this.#unacknowledged++;
  }

  /** Called when the peer has acknowledged one of our SETTINGS frames. */
  acknowledged(): void {
    if (this.#isAckProgress) this.progress++;
    this.#isAckProgress = false;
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
    this.#replenishWindow();
  }

  #areWindowsTooLarge(streamBytes: number): boolean {
    const { streamWindowBytes, maxGrownWindowsBytes } = this.#options.limits;
    return streamBytes > streamWindowBytes && streamBytes * this.#streams.size > maxGrownWindowsBytes;
  }

  /** Resets the stream windows to their configured size, or to NARROW_WINDOW_BYTES while requests are throttled. */
  #shrink(): void {
    const before = this.#streamBytes;
    this.#streamBytes = this.#options.limits.streamWindowBytes;
    this.#mayGrow = false;
    this.#resize(this.initialWindow - before);
    // A WINDOW_UPDATE is due once half a window is consumed. The windows are smaller now, so check each stream again.
    for (const stream of this.#streams.values()) this.consume(stream, 0);
  }

  #narrow(): void {
    const { connectionWindowBytes } = this.#options.limits;
    this.#isNarrow = true;
    this.#credit -= this.#connectionBytes - connectionWindowBytes;
    this.#connectionBytes = connectionWindowBytes;
    this.#shrink();
    for (const stream of this.#streams.values()) {
      if (stream.hasFullWindow && stream.isOneRequest && !stream.isRemoteClosed) this.#admitted.add(stream);
      else if (!stream.isRemoteClosed && needsWindow(stream)) this.#requestWindow(stream);
    }
  }

  #widen(): void {
    this.#isNarrow = false;
    this.#admitted.clear();
    this.#resize(this.#options.limits.streamWindowBytes - NARROW_WINDOW_BYTES);
  }

  /** Announces a new initial window, which also changes the windows of all open streams (RFC 9113 section 6.9.2). */
  #resize(change: number): void {
    this.#sender.settings([[Setting.InitialWindowSize, this.initialWindow]]);
    this.#unacknowledged++;
    this.#allowance = Math.max(0, -change);
    for (const stream of this.#streams.values()) stream.receiveWindow += change;
  }

  /**
   * Handles a throttled stream that needs a larger window. A stream with a single request waits in a queue. A
   * client-streaming call may never end and would block that queue, so it gets the full window at once.
   */
  #requestWindow(stream: Stream<C>): void {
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
    const slots = Math.floor((maxHeldBytes - this.#heldBytes) / this.#options.maxRequestBytes);
    return this.#wholeBytes * 2 > maxHeldBytes ? slots : Math.max(slots, MIN_ADMITTED);
  }

  /** Stops throttling one stream, by growing its window from NARROW_WINDOW_BYTES to the configured size. */
  #open(stream: Stream<C>): void {
    stream.hasFullWindow = true;
    this.#grow(stream, this.#options.limits.streamWindowBytes - NARROW_WINDOW_BYTES);
  }

  #grow(stream: Stream<C>, more: number): void {
    const increment = stream.credit + more;
    this.#sender.windowUpdate(stream.id, increment);
    stream.receiveWindow += increment;
    stream.credit = 0;
  }

  /**
   * Sends a WINDOW_UPDATE for the connection once `minCredit` bytes are due. If too many request bytes are buffered,
   * the update is withheld until the peer has acknowledged the SETTINGS that shrink its stream windows.
   */
  #replenishWindow(minCredit: number = this.#options.limits.connectionWindowBytes / 2): void {
    if (this.#credit < minCredit) return;
    if (this.#unacknowledged > 0 && this.#heldBytes > this.#maxHeldBytes) return;
    this.#sender.windowUpdate(0, this.#credit);
    this.#window += this.#credit;
    this.#credit = 0;
  }
}

/** Returns true if the stream has only the small window of a throttled stream, and has used more than half of it. */
function needsWindow<C>(stream: Stream<C>): boolean {
  return !stream.hasFullWindow && stream.receiveWindow * 2 < NARROW_WINDOW_BYTES;
}

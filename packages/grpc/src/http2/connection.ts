/**
 * One HTTP/2 connection of a server or client, without its socket. The caller drives it with `receive`, `flush` and
 * `tick`. It enforces all of RFC 9113 except header semantics, and reports events to a `Role` (the gRPC layer). A
 * connection error ends it with a GOAWAY, and a stream error resets that stream. Nothing here blocks, and `receive`
 * throws only for broken invariants.
 */
import { assert, SerialMap } from "@quorate/base";
import { type HeaderList, HpackDecoder, HpackError } from "../hpack/decoder.ts";
import { ClosedStreams } from "./closed-streams.ts";
import { ConnectionError } from "./connection-error.ts";
import { ErrorCode, MAX_STREAM_ID } from "./frame.ts";
import { type FrameEvents, FrameInput } from "./frame-input.ts";
import { Guard } from "./guard.ts";
import { Intake } from "./intake.ts";
import { type Limits, newSharedUsage, type SharedUsage } from "./limits.ts";
import { LinkMeter } from "./link-meter.ts";
import type { BufferPool } from "./output.ts";
import { type KeepaliveOptions, PingPolicy } from "./ping-policy.ts";
import type { Role } from "./role.ts";
import { Sender } from "./sender.ts";
import { acceptSettings, greet } from "./settings-exchange.ts";
import { Stream } from "./stream.ts";

export type ConnectionOptions = {
  readonly isServer: boolean;
  readonly limits: Limits;
  readonly keepalive: KeepaliveOptions;
  /** The largest request that a peer may send. */
  readonly maxRequestBytes: number;
  /** The id of our first stream (client). Default: 1. */
  readonly firstStreamId?: number | undefined;
};

export type ConnectionDeps<C, H> = {
  readonly role: Role<C, H>;
  readonly pool: BufferPool;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Asks the owner of the socket to call `flush` at the end of this event loop turn. */
  readonly wake: () => void;
  /** The usage totals that all connections of a server share. By default the connection has private totals. */
  readonly holdings?: SharedUsage;
};

/** Why a connection closed, for logs and for its open calls. */
export type CloseReason = { readonly code: ErrorCode; readonly message: string };

const TABLE_BYTES = 4096;
/** The payloads of our PING frames. The first byte tells which kind of ping the peer acknowledges. */
const DRAIN_PING: Uint8Array = Uint8Array.from([1, 0, 0, 0, 0, 0, 0, 0]);
export const KEEPALIVE_PING: Uint8Array = Uint8Array.from([2, 0, 0, 0, 0, 0, 0, 0]);
const METER_PING: Uint8Array = Uint8Array.from([3, 0, 0, 0, 0, 0, 0, 0]);

export class Connection<C, H> implements FrameEvents {
  readonly streams: SerialMap<Stream<C>> = new SerialMap();
  readonly sender: Sender<C>;
  readonly intake: Intake<C>;
  readonly guard: Guard;
  readonly pings: PingPolicy;
  readonly #options: ConnectionOptions;
  readonly #deps: ConnectionDeps<C, H>;
  readonly #input: FrameInput;
  readonly #decoder: HpackDecoder<H>;
  readonly #closed = new ClosedStreams();
  readonly #meter: LinkMeter;
  readonly #startedAtMs: number;
  /** The highest stream ID that the peer has used. */
  #lastPeerStream = 0;
  #nextStream: number;
  #goawaySent: number | undefined;
  /**
   * A graceful shutdown sends two GOAWAY frames, and this is true after the second. The stream ID in `#goawaySent`
   * cannot tell the two apart, because both may carry MAX_STREAM_ID.
   */
  #isDrained = false;
  #chunks = 0;
  #goawayReceived = false;
  #reason: CloseReason | undefined;

  constructor(options: ConnectionOptions, deps: ConnectionDeps<C, H>) {
    const { limits, isServer, maxRequestBytes } = options;
    this.#options = options;
    this.#deps = deps;
    this.#startedAtMs = deps.now();
    this.#nextStream = options.firstStreamId ?? 1;
    this.#input = new FrameInput({ expectsPreface: isServer, limits, now: deps.now }, this);
    this.#decoder = new HpackDecoder({ tableBytes: TABLE_BYTES, maxListBytes: limits.maxHeaderListBytes });
    this.guard = new Guard(limits, deps.now);
    this.pings = new PingPolicy(options.keepalive, this.#startedAtMs);
    this.#meter = new LinkMeter(deps.now);
    this.sender = new Sender({
      pool: deps.pool,
      wake: deps.wake,
      onEnded: (stream) => this.#onLocalEnd(stream),
      onDrained: (stream) => deps.role.onDrained(stream),
      onQueueChanged: (stream, hasSent) => deps.role.onQueueChanged?.(stream, hasSent),
    });
    this.intake = new Intake(
      { limits, maxRequestBytes, holdings: deps.holdings ?? newSharedUsage() },
      this.sender,
      this.streams,
    );
    greet(this.sender, limits, isServer);
  }

  /** Why the connection ended; undefined while it lives. */
  get reason(): CloseReason | undefined {
    return this.#reason;
  }

  /** True if the connection has closed, or is shutting down gracefully and has no open stream left. */
  get isDone(): boolean {
    if (this.#reason !== undefined) return true;
    return this.streams.size === 0 && (this.#isDrained || (this.#goawayReceived && !this.#options.isServer));
  }

  /** The id that `open` uses next; above MAX_STREAM_ID if there is none left. */
  get nextStreamId(): number {
    return this.#nextStream;
  }

  /** The number of chunks received from the socket. */
  get chunks(): number {
    return this.#chunks;
  }

  /** True if this client connection may `open` another stream now. */
  get hasCapacity(): boolean {
    if (this.#reason !== undefined || this.#goawayReceived || this.#nextStream > MAX_STREAM_ID) return false;
    return this.#input.hasSettings && this.streams.size < this.sender.peer.maxConcurrentStreams;
  }

  /**
   * Handles bytes from the socket. Their memory may be reused afterwards, unless `Role.onData` kept a view of it.
   * @param isOverdue is asked between frames whether to stop.
   * @returns how many bytes were handled. The caller must pass the rest again.
   */
  receive(chunk: Uint8Array, isOverdue?: () => boolean): number {
    if (this.#reason !== undefined) return chunk.length;
    this.#chunks++;
    this.pings.read(this.#deps.now());
    try {
      return this.#input.push(chunk, isOverdue);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.fail(error.http2Code, error.message);
      return chunk.length;
    }
  }

  /** Moves queued data to the output buffer. Returns true if it must be called again in the next event loop turn. */
  flush(): boolean {
    if (this.#reason !== undefined) return false;
    const hasMore = this.sender.pump();
    this.#deps.role.onFlush();
    return hasMore;
  }

  /** Opens a stream (client). */
  open(): Stream<C> {
    assert(this.hasCapacity, "no stream is free");
    const stream = this.#newStream(this.#nextStream);
    this.#nextStream += 2;
    return stream;
  }

  /** Returns `count` processed bytes to the stream's receive window, so that the peer may send more. */
  consume(stream: Stream<C>, count: number): void {
    this.intake.consume(stream, count);
  }

  /** Resets a stream on our own initiative, not for an error of the peer. */
  cancel(stream: Stream<C>, code: ErrorCode): void {
    if (stream.isClosed) return;
    this.sender.reset(stream, code);
    this.#close(stream, true);
  }

  /** On a client, drops a stream that the server's GOAWAY has declared unprocessed. No RST_STREAM is sent. */
  abandon(stream: Stream<C>): void {
    if (stream.isClosed) return;
    this.sender.queue.forget(stream);
    this.#close(stream, true);
  }

  /**
   * Resets a stream because the peer broke a rule on it, and calls `Role.onReset`.
   * @throws ConnectionError if the peer has caused too many stream errors.
   */
  fault(stream: Stream<C>, code: ErrorCode): void {
    if (stream.isClosed) return;
    this.sender.reset(stream, code);
    this.#close(stream, true);
    this.#deps.role.onReset(stream, code, false);
    this.guard.fault();
  }

  /** Stops accepting streams. `isDone` becomes true when the open streams have ended (RFC 9113 section 6.8). */
  drain(): void {
    if (this.#reason !== undefined || this.#goawaySent !== undefined) return;
    this.#goawaySent = MAX_STREAM_ID;
    this.sender.goaway(MAX_STREAM_ID, ErrorCode.NoError, "");
    // Once the peer acknowledges this ping, every request that it sent before the GOAWAY has arrived.
    this.sender.ping(DRAIN_PING, 0, false);
  }

  /** Ends the connection with a GOAWAY, and calls `onReset` for every open stream. */
  fail(code: ErrorCode, message: string): void {
    if (this.#reason !== undefined) return;
    this.sender.goaway(this.#lastPeerStream, code, message);
    this.close({ code, message });
  }

  /** Closes the connection without a GOAWAY, because the socket is gone. */
  close(reason: CloseReason): void {
    if (this.#reason !== undefined) return;
    this.#reason = reason;
    for (const stream of this.streams.values()) {
      stream.isClosed = true;
      this.sender.queue.forget(stream);
      this.#deps.role.onReset(stream, reason.code, true);
    }
    this.streams.clear();
    this.intake.close();
    this.#deps.role.onClosed();
  }

  /** Runs the timeouts. Call it about once a second. */
  tick(nowMs: number): void {
    if (this.#reason !== undefined) return;
    const { handshakeTimeoutMs, headerBlockTimeoutMs } = this.#options.limits;
    if (!this.#input.hasSettings && nowMs > this.#startedAtMs + handshakeTimeoutMs)
      return this.fail(ErrorCode.ProtocolError, "no SETTINGS in time");
    if (nowMs > (this.#input.blockStartedAtMs ?? nowMs) + headerBlockTimeoutMs)
      return this.fail(ErrorCode.EnhanceYourCalm, "header block not finished in time");
    this.intake.tick();
    const due = this.pings.tick(nowMs, this.streams.size > 0);
    if (due === "ping") this.sender.ping(KEEPALIVE_PING, 0, false);
    if (due === "dead") this.fail(ErrorCode.NoError, "keepalive ping not answered in time");
  }

  /** @internal */
  onData(id: number, bytes: Uint8Array, start: number, end: number, flowBytes: number, isEnd: boolean): void {
    if (this.#reason !== undefined) return;
    if (this.#meter.received(flowBytes)) this.sender.ping(METER_PING, 0, false);
    this.intake.received(flowBytes);
    this.guard.data(end - start, isEnd);
    const stream = this.streams.get(id);
    if (stream === undefined) return this.#onStray(id);
    if (stream.isRemoteClosed) return this.fault(stream, ErrorCode.StreamClosed);
    if (!this.intake.receivedOn(stream, flowBytes, isEnd)) return this.fault(stream, ErrorCode.FlowControlError);
    stream.receivedBytes += end - start;
    if (isEnd && !this.endRemote(stream)) return;
    if (flowBytes > end - start) this.consume(stream, flowBytes - (end - start));
    this.#deps.role.onData(stream, bytes, start, end, isEnd);
    if (isEnd) this.#closeIfDone(stream);
  }

  /** Handles the peer's END_STREAM. Resets the stream and returns false if the body contradicts content-length. */
  endRemote(stream: Stream<C>): boolean {
    if (stream.expectedBytes >= 0 && stream.expectedBytes !== stream.receivedBytes) {
      this.fault(stream, ErrorCode.ProtocolError);
      return false;
    }
    stream.isRemoteClosed = true;
    this.intake.ended(stream);
    return true;
  }

  /** @internal Handles a header block. Even a refused block is decoded, to keep the HPACK table in sync. */
  onBlock(id: number, isEnd: boolean, isFaulty: boolean, bytes: Uint8Array, start: number, end: number): void {
    if (this.#reason !== undefined) return;
    if (end - start > this.#options.limits.maxHeaderBlockBytes)
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, "header block too large");
    const list = this.#decode(bytes, start, end);
    const known = this.streams.get(id);
    if (known?.isRemoteClosed === true) return this.fault(known, ErrorCode.StreamClosed);
    const isTrailers = known !== undefined;
    const stream = known ?? this.#accept(id);
    if (stream === undefined) return;
    if (isFaulty) return this.fault(stream, ErrorCode.ProtocolError);
    if (this.#options.isServer && isTrailers && !isEnd) return this.fault(stream, ErrorCode.ProtocolError);
    this.#deps.role.onHeaders(stream, list, isEnd, isTrailers);
    if (isEnd) this.#closeIfDone(stream);
  }

  #decode(bytes: Uint8Array, start: number, end: number): HeaderList<H> {
    try {
      return this.#decoder.decode(bytes, start, end);
    } catch (error) {
      if (error instanceof HpackError) throw new ConnectionError(ErrorCode.CompressionError, error.message);
      throw error;
    }
  }

  /** Creates the stream that the peer opens with `id`. Returns undefined if the stream is refused. */
  #accept(id: number): Stream<C> | undefined {
    const { isServer, limits } = this.#options;
    if (!isServer || id % 2 === 0) {
      this.#onStray(id);
      return undefined;
    }
    if (id <= this.#lastPeerStream) {
      if (this.#closed.find(id) === "unknown") throw protocolError("stream ids must rise");
      this.#onStray(id);
      return undefined;
    }
    if (this.#goawaySent !== undefined && id > this.#goawaySent) return undefined;
    this.#lastPeerStream = id;
    if (this.streams.size >= limits.maxConcurrentStreams) {
      this.sender.resetId(id, ErrorCode.RefusedStream);
      this.#closed.add(id, true);
      return undefined;
    }
    return this.#newStream(id);
  }

  /** Handles DATA or HEADERS for a stream that is not open. */
  #onStray(id: number): void {
    if (this.#isIdle(id)) throw protocolError("frame on an idle stream");
    if (this.#goawaySent !== undefined && id > this.#goawaySent) return;
    // Frames on a stream that we no longer remember are ignored: we may have reset it while they were in flight.
    if (this.#closed.find(id) === "by-peer")
      throw new ConnectionError(ErrorCode.StreamClosed, "frame on a closed stream");
  }

  #isIdle(id: number): boolean {
    const isPeers = (id % 2 === 1) === this.#options.isServer;
    if (!isPeers) return id >= this.#nextStream || this.#options.isServer;
    if (this.#goawaySent !== undefined && id > this.#goawaySent) return false;
    return id > this.#lastPeerStream;
  }

  /** @internal */
  onPriority(id: number, code: ErrorCode | undefined): void {
    if (code === undefined) return this.guard.ignored(this.#work);
    const stream = this.streams.get(id);
    if (stream !== undefined) return this.fault(stream, code);
    if (this.#isIdle(id)) throw new ConnectionError(code, "malformed PRIORITY");
    this.sender.resetId(id, code);
    this.guard.fault();
  }

  /** @internal */
  onRstStream(id: number, code: ErrorCode): void {
    if (this.#reason !== undefined) return;
    if (id === 0 || this.#isIdle(id)) throw protocolError("RST_STREAM on an idle stream");
    const stream = this.streams.get(id);
    // Resets do not count as abuse: many clients reset calls after our END_STREAM, or cancel thousands at once.
    if (stream === undefined) return;
    this.sender.queue.forget(stream);
    this.#close(stream, false);
    this.#deps.role.onReset(stream, code, true);
  }

  /** @internal */
  onSettingsAck(): void {
    this.#meter.settingsAcknowledged();
    this.intake.acknowledged();
  }

  /** @internal */
  onSettings(bytes: Uint8Array, start: number, end: number): void {
    if (this.#reason !== undefined) return;
    this.guard.settings();
    acceptSettings(this.sender, this.streams, { bytes, start, end }, this.#options.isServer);
    this.#deps.role.onCapacity();
  }

  /** @internal */
  onPing(bytes: Uint8Array, start: number, isAck: boolean): void {
    if (this.#reason !== undefined) return;
    if (isAck) {
      if (bytes[start] === METER_PING[0]) this.intake.fit(this.#meter.pingAcknowledged());
      if (bytes[start] === DRAIN_PING[0] && this.#goawaySent !== undefined && !this.#isDrained) {
        this.#isDrained = true;
        this.#goawaySent = this.#lastPeerStream;
        this.sender.goaway(this.#lastPeerStream, ErrorCode.NoError, "");
      }
      return;
    }
    this.sender.ping(bytes, start, true);
    // As in grpc-go, a ping does not count against the peer if we have sent headers or data since its last ping.
    if (this.sender.hasSent) this.pings.resetStrikes();
    this.sender.hasSent = false;
    if (this.#options.isServer && this.pings.isTooMany(this.#deps.now(), this.streams.size > 0))
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, "too_many_pings");
  }

  /** @internal */
  onGoaway(lastStreamId: number, code: ErrorCode, debug: string): void {
    this.#goawayReceived = true;
    this.#deps.role.onGoaway(lastStreamId, code, debug);
  }

  /** @internal */
  onWindowUpdate(id: number, increment: number): void {
    if (this.#reason !== undefined) return;
    this.guard.windowUpdate(this.#work);
    this.intake.progress++;
    if (id === 0) {
      if (increment === 0) throw protocolError("WINDOW_UPDATE of 0");
      return this.sender.grow(increment);
    }
    if (this.#isIdle(id)) throw protocolError("WINDOW_UPDATE on an idle stream");
    const stream = this.streams.get(id);
    if (stream === undefined) return;
    if (increment === 0) return this.fault(stream, ErrorCode.ProtocolError);
    if (!this.sender.growStream(stream, increment)) this.fault(stream, ErrorCode.FlowControlError);
  }

  /** @internal */
  onUnknown(): void {
    this.guard.ignored(this.#work);
  }

  /** Measures useful traffic: the peer's streams and our DATA. `Guard` allows more control frames as this grows. */
  get #work(): number {
    return this.#lastPeerStream / 2 + this.sender.dataUnits;
  }

  #newStream(id: number): Stream<C> {
    const stream = new Stream<C>(id, this.sender.peer.initialWindowSize, this.intake.initialWindow);
    this.streams.add(id, stream);
    return stream;
  }

  #onLocalEnd(stream: Stream<C>): void {
    if (!stream.isRemoteClosed && this.#options.isServer) {
      // The response has ended before the request, so tell the client to stop sending (RFC 9113 section 8.1).
      this.sender.resetId(stream.id, ErrorCode.NoError);
      this.#close(stream, true);
      return;
    }
    this.#closeIfDone(stream);
  }

  #closeIfDone(stream: Stream<C>): void {
    if (stream.isLocalClosed && stream.isRemoteClosed && !stream.isClosed) this.#close(stream, false);
  }

  /** Removes a stream. `isReset` means that we reset it, so frames that still arrive are not an error of the peer. */
  #close(stream: Stream<C>, isReset: boolean): void {
    stream.isClosed = true;
    this.streams.delete(stream.id);
    this.intake.ended(stream);
    this.#closed.add(stream.id, isReset);
    this.#deps.role.onStreamClosed(stream);
  }
}

function protocolError(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.ProtocolError, message);
}

/**
 * The sending half of a connection. It encodes header blocks and writes all frames to one output buffer. DATA must fit
 * both the stream's window and the connection's window. Data that cannot be sent yet is queued on its stream. When the
 * peer and the socket have capacity again, the streams take turns sending one frame each.
 */
import { assert } from "@quorate/base";
import { HpackEncoder } from "../hpack/encoder.ts";
import type { HeaderField } from "../hpack/header-field.ts";
import { ConnectionError } from "./connection-error.ts";
import {
  DEFAULT_WINDOW,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_WINDOW,
  writeFrameHeader,
  writeUint32,
} from "./frame.ts";
import { type BufferPool, Output } from "./output.ts";
import { SendQueue } from "./send-queue.ts";
import { newPeerSettings, type PeerSettings, SETTING_BYTES } from "./settings.ts";
import type { Stream } from "./stream.ts";

/** Bytes in front of a gRPC message: compressed flag and length. */
export const MESSAGE_PREFIX_BYTES = 5;
/**
 * The limit on DATA output in one event loop turn. Without it, output could pile up faster than the socket sends it.
 */
const MAX_TURN_BYTES = 256 * 1024;
/** When a message is sent in slices, its writer is told to wait once this many bytes are queued on the stream. */
const MAX_SLICES_AHEAD_BYTES = 256 * 1024;
const WINDOW_FIELD_BYTES = 4;
const PING_BYTES = 8;
/** The number of cached header blocks. It covers a successful response, or the requests of a few methods. */
const MAX_BLOCKS = 8;
/** Up to this size, a loop copies a block faster than TypedArray.set does. */
const SHORT_BLOCK_BYTES = 64;

export type SenderDeps<C> = {
  readonly pool: BufferPool;
  /** Requests a flush at the end of this event loop turn. */
  readonly wake: () => void;
  /** Called when END_STREAM has been sent. */
  readonly onEnded: (stream: Stream<C>) => void;
  /** Called when the queue of a stream with `wantsDrain` has become empty. */
  readonly onDrained: (stream: Stream<C>) => void;
  /** Called when bytes have joined a stream's queue, or have been sent from it. */
  readonly onQueueChanged?: (stream: Stream<C>, hasSent: boolean) => void;
};

export class Sender<C> {
  readonly out: Output;
  readonly peer: PeerSettings = newPeerSettings();
  readonly encoder: HpackEncoder = new HpackEncoder();
  readonly queue: SendQueue<C> = new SendQueue();
  /**
   * Measures sent DATA, to bound the WINDOW_UPDATE frames that the peer may send in return. Each frame counts as one
   * unit, plus one for each 4 KiB, because Go replenishes a window in steps of that size.
   */
  dataUnits = 0;
  /** True if HEADERS or DATA were sent since the peer's last PING. `Connection.onPing` clears it. */
  hasSent = false;
  /** The socket's write buffer is too full. No DATA is sent until it has drained. */
  isBlocked = false;
  #window = DEFAULT_WINDOW;
  /**
   * Caches encoded header lists by array identity. An entry is stale once the HPACK table (its `epoch`) has changed.
   */
  readonly #blocks: { fields: readonly HeaderField[]; epoch: number; block: Uint8Array }[] = [];
  readonly #deps: SenderDeps<C>;

  constructor(deps: SenderDeps<C>) {
    this.#deps = deps;
    this.out = new Output(deps.pool);
  }

  /** Sends a HEADERS frame, and CONTINUATION frames for a long block. The block of a frozen list is cached. */
  headers(stream: Stream<C>, fields: readonly HeaderField[], isEnd: boolean): void {
    const block = this.#blockOf(fields);
    if (block.length <= SHORT_BLOCK_BYTES) {
      const flags = isEnd ? Flag.EndHeaders | Flag.EndStream : Flag.EndHeaders;
      const at = this.#frame(block.length, FrameType.Headers, flags, stream.id);
      const { bytes } = this.out;
      for (let i = 0; i < block.length; i++) bytes[at + i] = block[i]!;
    } else this.#longHeaders(stream, block, isEnd);
    this.hasSent = true;
    if (isEnd) this.#ended(stream);
  }

  /**
   * Sends one gRPC message at once if both windows and the socket allow it. Otherwise `message` is queued without being
   * copied, and must not change.
   * @returns false if the caller should wait for `onDrained` before it sends more.
   */
  message(stream: Stream<C>, message: Uint8Array, isEnd: boolean): boolean {
    const length = message.length + MESSAGE_PREFIX_BYTES;
    if (!this.#fits(stream, length)) {
      this.#prefix(stream, message.length, false);
      this.#enqueue(stream, message);
      stream.wantsDrain = !isEnd;
      if (isEnd) stream.trailers = [];
      return false;
    }
    const at = this.#frame(length, FrameType.Data, isEnd ? Flag.EndStream : 0, stream.id);
    const { bytes } = this.out;
    bytes[at] = 0;
    writeUint32(bytes, at + 1, message.length);
    bytes.set(message, at + MESSAGE_PREFIX_BYTES);
    this.#sent(stream, length);
    if (isEnd) this.#ended(stream);
    return true;
  }

  /**
   * Like `message`, for a message that consists of the first `headBytes` bytes of `head`, followed by `body`. `head` is
   * copied, but `body` may be queued by reference. The stream stays open.
   */
  messageParts(stream: Stream<C>, head: Uint8Array, headBytes: number, body: Uint8Array): boolean {
    const message = headBytes + body.length;
    const length = message + MESSAGE_PREFIX_BYTES;
    if (!this.#fits(stream, length)) {
      const start = new Uint8Array(MESSAGE_PREFIX_BYTES + headBytes);
      writeUint32(start, 1, message);
      start.set(head.subarray(0, headBytes), MESSAGE_PREFIX_BYTES);
      this.#enqueue(stream, start);
      this.#enqueue(stream, body);
      stream.wantsDrain = true;
      return false;
    }
    const at = this.#frame(length, FrameType.Data, 0, stream.id);
    const { bytes } = this.out;
    bytes[at] = 0;
    writeUint32(bytes, at + 1, message);
    let to = at + MESSAGE_PREFIX_BYTES;
    for (let i = 0; i < headBytes; i++) bytes[to++] = head[i]!;
    bytes.set(body, to);
    this.#sent(stream, length);
    return true;
  }

  /** Queues a message with its compression flag set to `isCompressed`. The writer should wait for `onDrained`. */
  compressed(stream: Stream<C>, bytes: Uint8Array, isCompressed: boolean): void {
    this.#prefix(stream, bytes.length, isCompressed);
    this.#enqueue(stream, bytes);
    stream.wantsDrain = true;
  }

  /**
   * Sends the prefix of a message whose bytes the caller then passes to `slice`.
   * @param ownsSlices whether the stream takes ownership of the slices, and frees each one after sending it.
   */
  sliced(stream: Stream<C>, length: number, ownsSlices: boolean): void {
    stream.ownsQueue = ownsSlices;
    this.#prefix(stream, length, false);
  }

  #prefix(stream: Stream<C>, length: number, isCompressed: boolean): void {
    const prefix = new Uint8Array(MESSAGE_PREFIX_BYTES);
    if (isCompressed) prefix[0] = 1;
    writeUint32(prefix, 1, length);
    this.#enqueue(stream, prefix);
  }

  /**
   * Queues the next bytes of the message that `sliced` began, without copying them. Returns false if the caller should
   * wait for `onDrained` before the next slice.
   */
  slice(stream: Stream<C>, bytes: Uint8Array): boolean {
    this.#enqueue(stream, bytes);
    if (stream.queuedBytes < MAX_SLICES_AHEAD_BYTES) return true;
    stream.wantsDrain = true;
    return false;
  }

  /** Sends the body of a plain HTTP response, without a gRPC prefix. */
  data(stream: Stream<C>, bytes: Uint8Array, isEnd: boolean): void {
    if (bytes.length > 0) this.#enqueue(stream, bytes);
    if (isEnd) this.end(stream, []);
  }

  /** Ends the stream after its queued data: with trailers, or with an empty DATA frame if there are none. */
  end(stream: Stream<C>, trailers: readonly HeaderField[]): void {
    stream.wantsDrain = false;
    if (stream.queuedBytes > 0) stream.trailers = trailers;
    else this.#end(stream, trailers);
  }

  settings(values: readonly (readonly [id: number, value: number])[]): void {
    let at = this.#frame(values.length * SETTING_BYTES, FrameType.Settings, 0, 0);
    const { bytes } = this.out;
    for (const [id, value] of values) {
      bytes[at] = id >>> 8;
      bytes[at + 1] = id & 0xff;
      writeUint32(bytes, at + 2, value);
      at += SETTING_BYTES;
    }
  }

  settingsAck(): void {
    this.#frame(0, FrameType.Settings, Flag.Ack, 0);
  }

  /** Sends a PING with the eight bytes of `payload` that begin at `start`. */
  ping(payload: Uint8Array, start: number, isAck: boolean): void {
    const at = this.#frame(PING_BYTES, FrameType.Ping, isAck ? Flag.Ack : 0, 0);
    this.out.bytes.set(payload.subarray(start, start + PING_BYTES), at);
  }

  goaway(lastStreamId: number, code: ErrorCode, debug: string): void {
    const at = this.#frame(8 + debug.length, FrameType.Goaway, 0, 0);
    const { bytes } = this.out;
    writeUint32(bytes, at, lastStreamId);
    writeUint32(bytes, at + 4, code);
    for (let i = 0; i < debug.length; i++) bytes[at + 8 + i] = debug.charCodeAt(i);
  }

  /** Sends RST_STREAM, and drops the stream's queued data. */
  reset(stream: Stream<C>, code: ErrorCode): void {
    this.resetId(stream.id, code);
    this.queue.forget(stream);
  }

  resetId(id: number, code: ErrorCode): void {
    const at = this.#frame(WINDOW_FIELD_BYTES, FrameType.RstStream, 0, id);
    writeUint32(this.out.bytes, at, code);
  }

  windowUpdate(streamId: number, increment: number): void {
    const at = this.#frame(WINDOW_FIELD_BYTES, FrameType.WindowUpdate, 0, streamId);
    writeUint32(this.out.bytes, at, increment);
  }

  /** Sends bytes without a frame header. It is used for the client preface. */
  raw(bytes: Uint8Array): void {
    const at = this.out.reserve(bytes.length);
    this.out.bytes.set(bytes, at);
    this.#deps.wake();
  }

  /**
   * Adds `increment` bytes to the connection's send window.
   * @throws ConnectionError if the window overflows.
   */
  grow(increment: number): void {
    if (this.#window + increment > MAX_WINDOW)
      throw new ConnectionError(ErrorCode.FlowControlError, "connection window overflow");
    this.#window += increment;
    if (this.queue.isReady) this.#deps.wake();
  }

  /** Adds `increment` bytes to the stream's send window. Returns false if the window would overflow. */
  growStream(stream: Stream<C>, increment: number): boolean {
    if (stream.sendWindow + increment > MAX_WINDOW) return false;
    stream.sendWindow += increment;
    if (stream.queuedBytes > 0) {
      this.queue.schedule(stream);
      this.#deps.wake();
    }
    return true;
  }

  /**
   * Sends queued data round-robin, one frame per stream, until the windows are used up or the output reaches
   * MAX_TURN_BYTES. Returns true if MAX_TURN_BYTES held data back. The caller must then call `pump` again in the next
   * event loop turn.
   */
  pump(): boolean {
    while (!this.isBlocked && this.#window > 0) {
      if (this.out.length >= MAX_TURN_BYTES) return this.queue.isReady;
      const stream = this.queue.next();
      if (stream === undefined) return false;
      this.#sendQueued(stream);
    }
    return false;
  }

  /** Sends a header block as a HEADERS frame and as many CONTINUATION frames as it needs. */
  #longHeaders(stream: Stream<C>, block: Uint8Array, isEnd: boolean): void {
    const limit = this.peer.maxFrameSize;
    let type: number = FrameType.Headers;
    for (let at = 0; at < block.length; at += limit) {
      const length = Math.min(limit, block.length - at);
      const isLast = at + length === block.length;
      const flags = (isLast ? Flag.EndHeaders : 0) | (isEnd && at === 0 ? Flag.EndStream : 0);
      const start = this.#frame(length, type, flags, stream.id);
      this.out.bytes.set(block.subarray(at, at + length), start);
      type = FrameType.Continuation;
    }
  }

  #blockOf(fields: readonly HeaderField[]): Uint8Array {
    const { encoder } = this;
    const { epoch } = encoder.table;
    const blocks = this.#blocks;
    for (let i = 0; i < blocks.length; i++) {
      const kept = blocks[i]!;
      if (kept.fields === fields && kept.epoch === epoch && !encoder.hasUpdate) return kept.block;
    }
    const block = encoder.encode(fields);
    if (encoder.table.epoch !== epoch || !Object.isFrozen(fields)) return block;
    if (blocks.length === MAX_BLOCKS) blocks.shift();
    blocks.push({ fields, epoch, block: block.slice() });
    return block;
  }

  #sendQueued(stream: Stream<C>): void {
    const length = Math.min(stream.queuedBytes, stream.sendWindow, this.#window, this.peer.maxFrameSize);
    const isLast = length === stream.queuedBytes && stream.trailers?.length === 0;
    const at = this.#frame(length, FrameType.Data, isLast ? Flag.EndStream : 0, stream.id);
    this.queue.move(stream, length, this.out.bytes, at);
    this.#sent(stream, length);
    this.#deps.onQueueChanged?.(stream, true);
    if (stream.queuedBytes > 0) return this.queue.schedule(stream);
    if (isLast) this.#ended(stream);
    else if (stream.trailers !== undefined) this.#end(stream, stream.trailers);
    if (!stream.wantsDrain) return;
    stream.wantsDrain = false;
    this.#deps.onDrained(stream);
  }

  #fits(stream: Stream<C>, length: number): boolean {
    return (
      stream.queuedBytes === 0 &&
      length <= stream.sendWindow &&
      length <= this.#window &&
      length <= this.peer.maxFrameSize &&
      this.out.length < MAX_TURN_BYTES &&
      !this.isBlocked
    );
  }

  #enqueue(stream: Stream<C>, bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.queue.push(stream, bytes);
    this.#deps.onQueueChanged?.(stream, false);
    this.#deps.wake();
  }

  #end(stream: Stream<C>, trailers: readonly HeaderField[]): void {
    if (trailers.length > 0) {
      this.headers(stream, trailers, true);
      return;
    }
    this.#frame(0, FrameType.Data, Flag.EndStream, stream.id);
    this.#ended(stream);
  }

  #ended(stream: Stream<C>): void {
    assert(!stream.isLocalClosed, "END_STREAM is sent once");
    stream.isLocalClosed = true;
    this.#deps.onEnded(stream);
  }

  #sent(stream: Stream<C>, length: number): void {
    this.#window -= length;
    stream.sendWindow -= length;
    this.dataUnits += 1 + (length >>> 12);
    this.hasSent = true;
  }

  /** Writes a frame header and reserves `length` bytes for the payload. Returns the payload's offset in `out.bytes`. */
  #frame(length: number, type: number, flags: number, streamId: number): number {
    const { out } = this;
    if (out.length === 0) this.#deps.wake();
    const at = out.reserve(FRAME_HEADER_BYTES + length);
    writeFrameHeader(out.bytes, at, length, type, flags, streamId);
    return at + FRAME_HEADER_BYTES;
  }
}

/**
 * One rafthttp stream. The encoder's bytes are split at random offsets and reach the decoder in order. A lost chunk
 * breaks the connection, and the next connection has a new encoder and decoder.
 *
 *     dialled -> in use -> the reader closes -> the writer notices -> dialled again on the next send
 *                       -> the writer's process exits -> the reader reads what is left
 */
import { assert, type Prng, RingQueue } from "@quorate/base";
import { type Message, messageTypeName } from "@quorate/proto";
import {
  DEFAULT_LIMITS,
  OutputBuffer,
  partialBytesOf,
  type StreamDecoder,
  type StreamEncoder,
} from "@quorate/rafthttp";
import { MAX_IN_FLIGHT } from "./link.ts";
import { OrderedPath } from "./network-path.ts";
import type { Ends, Envelope, Wire } from "./network-wire.ts";

export type StreamCodec = {
  readonly createEncoder: () => StreamEncoder;
  readonly createDecoder: () => StreamDecoder;
};

/** The minimum time between two dials of a stream, as in rafthttp. */
export const REDIAL_MS = 100;
/** A writer that cannot be notified of a closed connection times out after this. */
const WRITE_TIMEOUT_MS = 5_000;
/** A stream that has been idle for this long sends a link heartbeat first. */
const LINK_HEARTBEAT_MS = 5_000 / 3;
/** The initial buffer size. The writes of most steps fit. */
const FRAME_BYTES = 512;
/** The chance that a loss on a broken connection is reported. Data that the socket had accepted is lost silently. */
const REPORT_CHANCE = 0.75;

type Connection = {
  readonly encoder: StreamEncoder;
  readonly decoder: StreamDecoder;
  readonly bytes: OrderedPath;
  /** Written and not yet decoded, in order. */
  readonly envelopes: RingQueue<Envelope>;
  /** The reader has not closed it. */
  isRead: boolean;
  /** The writer considers it open. */
  isWritten: boolean;
  /** No further bytes arrive, because it was forgotten or a message was too large for the path. */
  isStuck: boolean;
  hasLost: boolean;
  lastWriteMs: number;
};

export class ByteStream<Image> {
  readonly #wire: Wire<Image>;
  readonly #ends: Ends;
  readonly #codec: StreamCodec;
  readonly #out: OutputBuffer = new OutputBuffer(FRAME_BYTES);
  #connection: Connection | undefined;
  #isDialling = false;
  #dialsFromMs = 0;

  constructor(wire: Wire<Image>, ends: Ends, codec: StreamCodec) {
    this.#wire = wire;
    this.#ends = ends;
    this.#codec = codec;
  }

  /** The writer has a connection, as far as it knows. */
  get isWorking(): boolean {
    return this.#connection?.isWritten ?? false;
  }

  /** Encodes a message for the next `flush`. The stream must be working. Returns false if its queue is full. */
  send(envelope: Envelope, m: Message): boolean {
    const connection = this.#connection;
    assert(connection?.isWritten === true, "the stream is working");
    if (connection.isRead && !connection.envelopes.push(envelope)) return false;
    const { nowMs } = this.#wire.timeline;
    if (nowMs - connection.lastWriteMs >= LINK_HEARTBEAT_MS) connection.encoder.encode(this.#out, undefined);
    connection.lastWriteMs = nowMs;
    const before = this.#out.length;
    connection.encoder.encode(this.#out, m);
    if (this.#ends.path.isTooLarge(this.#out.length - before)) this.#stick(connection, "too large");
    if (!connection.isRead) this.#lose(connection, envelope, "nobody reads the stream any more");
    return true;
  }

  /** Sends the encoded bytes, in chunks. */
  flush(): void {
    if (this.#out.length === 0) return;
    const connection = this.#connection;
    if (connection?.isRead === true && !connection.isStuck) this.#write(connection);
    this.#out.clear();
  }

  #write(connection: Connection): void {
    const { path } = this.#ends;
    const wasOpen = path.isOpen;
    const isDropped = (): boolean => !connection.isRead;
    for (const piece of splitRandomly(path.random, this.#out.bytes, this.#out.length))
      connection.bytes.carry(() => this.#arrive(connection, piece, wasOpen), { bytes: piece.length, isDropped });
  }

  /** The receiver dials, unless it has a connection or is already dialling. */
  dial(): void {
    if (this.#isDialling || this.#connection?.isRead === true) return;
    this.#isDialling = true;
    const { path, back } = this.#ends;
    const { timeline } = this.#wire;
    const waitMs = Math.max(0, this.#dialsFromMs - timeline.nowMs) + back.drawDelay() + path.drawDelay();
    timeline.after(waitMs + path.drawHandshake(), () => {
      this.#isDialling = false;
      this.#dialsFromMs = timeline.nowMs + REDIAL_MS;
      if (this.#connection?.isRead !== true && this.#isDialAccepted()) this.#connect();
    });
  }

  /** Breaks the connection at both ends. */
  reset(why: string): void {
    if (this.#connection === undefined) return;
    const connection = this.#connection;
    this.#break(connection, why);
    this.#wire.notify(this.#ends.from, 0, () => this.#closeWriter(connection));
  }

  forget(chance: number): void {
    if (this.#connection !== undefined && this.#ends.path.random.chance(chance))
      this.#stick(this.#connection, "forgotten");
  }

  /** The reader notices the silence after its timeout. */
  #stick(connection: Connection, why: string): void {
    if (connection.isStuck) return;
    connection.isStuck = true;
    this.#wire.timeline.after(DEFAULT_LIMITS.readTimeoutMs, () => this.#break(connection, why));
  }

  /** Data that has been written is still delivered, unless the path is cut. */
  senderEnded(): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    connection.isWritten = false;
    connection.bytes.carry(() => this.#break(connection, "the sender's process ended"));
  }

  receiverEnded(): void {
    if (this.#connection !== undefined) this.#break(this.#connection, "the receiver's process ended");
  }

  /** Whether the dial gets through, and neither end regards the other as removed. */
  #isDialAccepted(): boolean {
    const { from, to, path, back } = this.#ends;
    const { host } = this.#wire;
    if (!host.isUp(from) || !host.isUp(to) || !path.isOpen || !back.isOpen || host.refuses(to, from)) return false;
    if (!host.refuses(from, to)) return true;
    this.#wire.reportRemoved({ from: to, to: from, path: back, back: path });
    return false;
  }

  #connect(): void {
    const { timeline } = this.#wire;
    if (this.#connection?.isWritten === true) this.#closeWriter(this.#connection);
    this.#connection = {
      encoder: this.#codec.createEncoder(),
      decoder: this.#codec.createDecoder(),
      bytes: new OrderedPath(timeline, this.#ends.path),
      envelopes: new RingQueue(MAX_IN_FLIGHT),
      isRead: true,
      isWritten: true,
      isStuck: false,
      hasLost: false,
      lastWriteMs: timeline.nowMs,
    };
  }

  #arrive(connection: Connection, piece: Uint8Array, wasOpen: boolean): void {
    if (!connection.isRead) return;
    const obstacle = this.#wire.obstacle(this.#ends, wasOpen);
    if (obstacle !== undefined) return this.#break(connection, obstacle);
    const messages = connection.decoder.push(piece);
    this.#ends.path.partialBytes += partialBytesOf(piece, messages);
    for (const m of messages) {
      // The previous message may have ended the receiver's process.
      if (connection.isRead) this.#deliver(connection, m);
    }
  }

  #deliver(connection: Connection, m: Message): void {
    const envelope = connection.envelopes.shift();
    assert(envelope !== undefined, "nothing is decoded that was not encoded");
    assert(envelope.what === messageTypeName(m.type), "a stream keeps its order");
    this.#wire.arrived(this.#ends, envelope);
    this.#wire.host.receive(this.#ends.to, m);
  }

  /** Closes the reader's end and drops its decoder. The writer notices later. */
  #break(connection: Connection, why: string): void {
    if (!connection.isRead) return;
    connection.isRead = false;
    for (const envelope of connection.envelopes.drain()) this.#lose(connection, envelope, why);
    this.#dialsFromMs = this.#wire.timeline.nowMs + REDIAL_MS;
    const { from, back } = this.#ends;
    const noticeMs = back.isOpen ? back.drawDelay() : WRITE_TIMEOUT_MS;
    this.#wire.notify(from, noticeMs, () => this.#closeWriter(connection));
  }

  /** Closes the writer's end: it has noticed the break, or has a new connection. */
  #closeWriter(connection: Connection): void {
    if (!connection.isWritten) return;
    connection.isWritten = false;
    const { from, to, path } = this.#ends;
    const { host } = this.#wire;
    if (connection.hasLost && path.random.chance(REPORT_CHANCE))
      this.#wire.notify(from, 0, () => host.unreachable(from, to));
  }

  #lose(connection: Connection, envelope: Envelope, why: string): void {
    connection.hasLost = true;
    this.#wire.lost(this.#ends, envelope, why);
  }
}

/**
 * Splits bytes as a socket might: usually into few chunks, sometimes into so many that length prefixes are split. Each
 * chunk has its own buffer.
 */
function splitRandomly(random: Prng, bytes: Uint8Array, length: number): Uint8Array[] {
  const cuts = random.chance(OFTEN_CUT) ? random.below(MANY_CUTS) : random.below(FEW_CUTS);
  if (cuts === 0) return [bytes.slice(0, length)];
  const at = [0, length];
  for (let i = 0; i < cuts; i++) at.push(random.below(length));
  at.sort((a, b) => a - b);
  const pieces: Uint8Array[] = [];
  for (let i = 1; i < at.length; i++) {
    // Copy, so that a decoded message does not keep the sender's whole buffer alive.
    if (at[i - 1]! < at[i]!) pieces.push(bytes.slice(at[i - 1]!, at[i]!));
  }
  return pieces;
}

const OFTEN_CUT = 0.1;
const MANY_CUTS = 12;
const FEW_CUTS = 3;

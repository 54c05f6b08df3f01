/**
 * One HTTP/2 connection of a load. It writes its own frames, because a library spends more on a stream than the server
 * does, and would not store a long header field. It keeps to the protocol, including flow control.
 */
import type { Socket } from "node:net";
import {
  DEFAULT_MAX_FRAME,
  DEFAULT_WINDOW,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameReader,
  FrameType,
  HpackDecoder,
  MAX_WINDOW,
  PREFACE,
  Setting,
  writeFrameHeader,
} from "@quorate/grpc/testing";
import { type ConnectionPlan, type LoadConnection, REFUSED } from "./load-connection.ts";
import { type Field, type Request, STORED_FIELD } from "./node-requests.ts";

/** A slow reader reads this much of so many streams in each step. */
const SLOW = { bytes: 16_384, streams: 32 };
const WINDOWS = { prompt: MAX_WINDOW, slow: SLOW.bytes, "stalled window": 1, "stalled socket": MAX_WINDOW };
const BATCH_BYTES = 256 * 1_024;
/** A refusal is shorter than this, so longer frames are not searched for one. */
const REFUSAL_BYTES = 400;
/** An HPACK reference to the newest entry of the dynamic table. */
const STORED_REFERENCE = Buffer.of(0x80 | 62);

type Stream = {
  readonly id: number;
  /** What is left to send. It is undefined once the request is sent. */
  rest: Uint8Array | undefined;
  readonly ends: boolean;
  /** The stream's send window, less the server's initial window. */
  credit: number;
  isError: boolean;
  hadResponse: boolean;
  message: string;
};

export class Http2Connection implements LoadConnection {
  readonly #socket: Socket;
  readonly #plan: ConnectionPlan;
  readonly #opened = Promise.withResolvers<void>();
  readonly #decoder = new HpackDecoder({ tableBytes: 4_096, maxListBytes: 65_536 });
  readonly #streams = new Map<number, Stream>();
  /** The streams that have something to send, and may have the window for it. */
  readonly #sendable = new Set<Stream>();
  #batch: Uint8Array[] = [];
  #batchBytes = 0;
  #window = DEFAULT_WINDOW;
  #initialWindow = DEFAULT_WINDOW;
  #isAccepted = false;
  #hasStoredField = false;
  #nextCall = 0;
  /** The number of calls to open. It is 0 until `start`, and after `cancel`. */
  #calls = 0;
  /** The number of streams whose request is not sent yet. */
  #unsent = 0;
  /** An empty SETTINGS follows the last frame. Its acknowledgement shows that the server has read all before it. */
  #needsMarker = false;
  #unacknowledged = 1;

  constructor(socket: Socket, plan: ConnectionPlan) {
    this.#socket = socket;
    this.#plan = plan;
    const reader = new FrameReader(DEFAULT_MAX_FRAME, (type, flags, id, bytes, start, end) =>
      this.#onFrame(type, flags, id, Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start)),
    );
    socket.on("data", (chunk: Buffer) => {
      reader.push(chunk, 0);
      this.#pump();
    });
    socket.on("drain", () => this.#pump()).on("close", () => this.#onClose());
    socket.write(PREFACE);
    this.#queue(FrameType.Settings, 0, 0, [0, Setting.InitialWindowSize, ...uint32(WINDOWS[plan.behaviour.reader])]);
    this.#queue(FrameType.WindowUpdate, 0, 0, uint32(MAX_WINDOW - DEFAULT_WINDOW));
    this.#flush();
  }

  get opened(): Promise<void> {
    return this.#opened.promise;
  }

  get isDelivered(): boolean {
    if (this.#socket.destroyed) return true;
    return !this.#needsMarker && (this.#socket.isPaused() ? this.#socket.writableLength : this.#unacknowledged) === 0;
  }

  start(): void {
    if (this.#plan.behaviour.reader === "stalled socket") this.#socket.pause();
    this.#calls = this.#plan.behaviour.callsEach;
    this.#needsMarker = true;
    this.#pump();
  }

  step(): void {
    if (this.#plan.behaviour.reader !== "slow") return;
    const responding = this.#streams.values().filter(({ hadResponse }) => hadResponse);
    for (const stream of responding.take(SLOW.streams).toArray()) {
      this.#queue(FrameType.WindowUpdate, 0, stream.id, uint32(SLOW.bytes));
      // The stream goes to the end of the map, so that the streams take turns.
      this.#streams.delete(stream.id);
      this.#streams.set(stream.id, stream);
    }
    this.#flush();
  }

  cancel(): void {
    this.#calls = 0;
    for (const stream of this.#streams.values()) this.#reset(stream);
    this.#needsMarker = true;
    this.#socket.resume();
    this.#pump();
  }

  #pump(): void {
    while (this.#socket.writable && !this.#socket.writableNeedDrain && this.#sendNext())
      if (this.#batchBytes >= BATCH_BYTES) this.#flush();
    if (this.#needsMarker && this.#nextCall >= this.#calls && this.#unsent === 0) {
      this.#needsMarker = false;
      this.#unacknowledged++;
      this.#queue(FrameType.Settings, 0, 0);
    }
    this.#flush();
  }

  /** Returns false if nothing can be sent now. */
  #sendNext(): boolean {
    const [stream] = this.#sendable;
    if (stream !== undefined) return this.#sendData(stream);
    if (this.#nextCall >= this.#calls) return false;
    this.#open(this.#nextCall++);
    return true;
  }

  #open(call: number): void {
    const request = this.#plan.requestOf(call);
    const { body: rest, ends } = request;
    const stream = { id: 2 * call + 1, rest, ends, credit: 0, isError: false, hadResponse: false, message: "" };
    const isComplete = ends && rest.length === 0;
    const flags = Flag.EndHeaders | (isComplete ? Flag.EndStream : 0);
    this.#queue(FrameType.Headers, flags, stream.id, this.#headerBlock(request, call));
    this.#streams.set(stream.id, stream);
    this.#unsent++;
    if (rest.length === 0) this.#onSent(stream);
    else this.#sendable.add(stream);
  }

  #sendData(stream: Stream): boolean {
    if (this.#window <= 0) return false;
    const rest = stream.rest!;
    const length = Math.min(rest.length, DEFAULT_MAX_FRAME, this.#window, this.#initialWindow + stream.credit);
    if (length <= 0) return this.#sendable.delete(stream);
    const isLast = length === rest.length;
    this.#queue(FrameType.Data, isLast && stream.ends ? Flag.EndStream : 0, stream.id, rest.subarray(0, length));
    this.#window -= length;
    stream.credit -= length;
    stream.rest = rest.subarray(length);
    if (isLast) this.#onSent(stream);
    return true;
  }

  #onSent(stream: Stream): void {
    this.#stopSending(stream);
    if (this.#plan.behaviour.resets) this.#reset(stream);
  }

  #stopSending(stream: Stream): void {
    if (stream.rest !== undefined) this.#unsent--;
    stream.rest = undefined;
    this.#sendable.delete(stream);
  }

  #reset(stream: Stream): void {
    this.#queue(FrameType.RstStream, 0, stream.id, uint32(ErrorCode.Cancel));
    this.#stopSending(stream);
    this.#streams.delete(stream.id);
  }

  /** Unless the fields are plain, the call's number makes each block unique, so that the server cannot share them. */
  #headerBlock({ verb, path, fields }: Request, call: number): Uint8Array {
    const { headers, isTls } = this.#plan.behaviour;
    const all: Field[] = [[":method", verb], [":scheme", isTls ? "https" : "http"], [":path", path], AUTHORITY];
    all.push(...fields);
    if (headers !== "plain") all.push(["x-call", `${call}`]);
    return Buffer.concat(all.map((field) => (field === STORED_FIELD ? this.#storedField() : literalOf(field))));
  }

  #storedField(): Uint8Array {
    if (this.#hasStoredField) return STORED_REFERENCE;
    this.#hasStoredField = true;
    return Buffer.concat([Buffer.of(0x40), literalOf(STORED_FIELD).subarray(1)]);
  }

  #onFrame(type: number, flags: number, id: number, payload: Buffer): void {
    const stream = this.#streams.get(id);
    if (type === FrameType.Settings) this.#onSettings(flags, payload);
    else if (type === FrameType.Ping) this.#queue(FrameType.Ping, Flag.Ack, 0, payload);
    else if (type === FrameType.WindowUpdate) this.#onWindow(id, payload.readUint32BE());
    else if (type === FrameType.Headers) this.#onHeaders(stream, payload);
    else if (type === FrameType.Data && stream !== undefined) this.#onData(stream, payload);
    if (stream === undefined) return;
    if (type === FrameType.RstStream) this.#end(stream, `reset with code ${payload.readUint32BE()}`);
    else if (type <= FrameType.Headers && flags & Flag.EndStream) this.#onResponded(stream);
  }

  #onSettings(flags: number, payload: Buffer): void {
    if (flags & Flag.Ack) return void this.#unacknowledged--;
    for (let at = 0; at < payload.length; at += 6)
      if (payload.readUint16BE(at) === Setting.InitialWindowSize) this.#initialWindow = payload.readUint32BE(at + 2);
    for (const stream of this.#streams.values()) if (stream.rest !== undefined) this.#sendable.add(stream);
    this.#queue(FrameType.Settings, Flag.Ack, 0);
    this.#isAccepted = true;
    this.#opened.resolve();
  }

  #onWindow(id: number, bytes: number): void {
    if (id === 0) this.#window += bytes;
    const stream = this.#streams.get(id);
    if (stream?.rest === undefined) return;
    stream.credit += bytes;
    this.#sendable.add(stream);
  }

  /** The block of a stream that was reset is decoded too, because it can change the table. */
  #onHeaders(stream: Stream | undefined, block: Buffer): void {
    const { fields } = this.#decoder.decode(block, 0, block.length);
    if (stream === undefined) return;
    for (const { name, value } of fields) {
      if (name === "grpc-message") stream.message = decodeURIComponent(value);
      if (name === ":status") stream.isError = Number(value) >= 300;
    }
  }

  #onData(stream: Stream, data: Buffer): void {
    if (stream.isError) stream.message += data.toString();
    else stream.hadResponse ||= data.length > 0;
    if (!stream.isError && data.length < REFUSAL_BYTES && data.includes(REFUSED)) this.#plan.onRefusal("a watch");
  }

  #onResponded(stream: Stream): void {
    if (stream.rest !== undefined || !stream.ends) this.#reset(stream);
    this.#end(stream, stream.message);
  }

  #end(stream: Stream, message: string): void {
    this.#stopSending(stream);
    this.#streams.delete(stream.id);
    this.#plan.onEnding({ call: (stream.id - 1) / 2, message, hadResponse: stream.hadResponse });
  }

  #onClose(): void {
    if (!this.#isAccepted) this.#plan.onRefusal("a connection");
    for (const stream of this.#streams.values()) this.#end(stream, "the connection was closed");
    this.#opened.resolve();
  }

  #queue(type: number, flags: number, id: number, payload: Uint8Array | readonly number[] = []): void {
    const header = Buffer.allocUnsafe(FRAME_HEADER_BYTES);
    writeFrameHeader(header, 0, payload.length, type, flags, id);
    this.#batch.push(header, payload instanceof Uint8Array ? payload : Buffer.from(payload));
    this.#batchBytes += payload.length;
  }

  #flush(): void {
    if (this.#batch.length > 0 && this.#socket.writable) this.#socket.write(Buffer.concat(this.#batch));
    [this.#batch, this.#batchBytes] = [[], 0];
  }
}

const AUTHORITY: Field = [":authority", "127.0.0.1"];
const literals = new WeakMap<Field, Uint8Array>();

function uint32(value: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUint32BE(value);
  return bytes;
}

/** Encodes a field as an HPACK literal that is not stored. */
function literalOf(field: Field): Uint8Array {
  return literals.getOrInsertComputed(field, () => Buffer.from(`\0${field.map(hpackString).join("")}`, "latin1"));
}

/** The text must be shorter than 16 KiB. */
function hpackString(text: string): string {
  const rest = text.length - 0x7f;
  return String.fromCharCode(...(rest < 0 ? [text.length] : [0x7f, 0x80 | (rest & 0x7f), rest >> 7])) + text;
}

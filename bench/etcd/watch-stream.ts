/**
 * A watch stream that only counts: minimal HTTP/2 for one call on one connection. packages/grpc takes about a
 * microsecond per message, more than a server should, so the benchmark would measure the client. Windows are as large
 * as possible, so that updates are rare. It reads no headers: a stream that ends for any reason fails the run.
 */
import { connect, type Socket } from "node:net";
import { WatchService } from "@quorate/proto";
import { Records } from "./records.ts";
import { type EventCheck, WatchTally } from "./watch-tally.ts";

const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_HEAD_BYTES = 9;
const MESSAGE_HEAD_BYTES = 5;
const STREAM = 1;
const MAX_WINDOW = 2 ** 31 - 1;
const DEFAULT_WINDOW = 65_535;
const INITIAL_WINDOW_SIZE = 4;
const WINDOW_UPDATE_BYTES = 16 * 2 ** 20;
const WAIT_LIMIT_MS = 120_000;

const FrameType = { Data: 0, Headers: 1, RstStream: 3, Settings: 4, Ping: 6, GoAway: 7, WindowUpdate: 8 } as const;
const Flag = { EndStream: 1, Ack: 1, EndHeaders: 4, Padded: 8 } as const;
const NOTHING: Buffer = Buffer.alloc(0);
/** All streams read into this buffer: allocating one per chunk costs more than the server needs to fill it. */
const INPUT: Buffer = Buffer.alloc(256 * 1024);

export class WatchStream {
  readonly tally: WatchTally;
  /** Bytes of DATA since the last window update. */
  #received = 0;
  #onChunk: (() => void) | undefined;
  readonly #socket: Socket;
  readonly #frames = new Records(
    FRAME_HEAD_BYTES,
    (bytes, at) => bytes.readUIntBE(at, 3),
    (bytes, at, end) => this.#frame(bytes, at, end),
  );
  readonly #messages = new Records(
    MESSAGE_HEAD_BYTES,
    (bytes, at) => bytes.readUInt32BE(at + 1),
    (bytes, at, end) => this.tally.add(bytes, at + MESSAGE_HEAD_BYTES, end),
  );

  constructor(port: number, check?: EventCheck) {
    this.tally = new WatchTally(check);
    const callback = (length: number): boolean => {
      this.#frames.push(INPUT, 0, length);
      this.#onChunk?.();
      return true;
    };
    const socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer: INPUT, callback } });
    this.#socket = socket;
    socket.on("error", (error) => {
      throw error;
    });
    socket.on("close", () => {
      throw new Error("a watch's connection was closed");
    });
    socket.write(PREFACE, "latin1");
    this.#write(FrameType.Settings, 0, 0, setting(INITIAL_WINDOW_SIZE, MAX_WINDOW));
    this.#write(FrameType.WindowUpdate, 0, 0, uint32(MAX_WINDOW - DEFAULT_WINDOW));
    this.#write(FrameType.Headers, Flag.EndHeaders, STREAM, headerBlock(WatchService.watch.path, `127.0.0.1:${port}`));
  }

  /** Sends one message, of at most one frame. */
  send(message: Uint8Array): void {
    const head = Buffer.alloc(MESSAGE_HEAD_BYTES);
    head.writeUInt32BE(message.length, 1);
    this.#write(FrameType.Data, 0, STREAM, Buffer.concat([head, message]));
  }

  /** Waits until the tally reaches `goal`. Only one caller may wait at a time. */
  until(counter: "created" | "events", goal: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (): void => reject(new Error(`a watch stream has ${this.tally[counter]} of ${goal} ${counter}`));
      const timer = setTimeout(fail, WAIT_LIMIT_MS);
      this.#onChunk = () => {
        if (this.tally[counter] < goal) return;
        this.#onChunk = undefined;
        clearTimeout(timer);
        resolve();
      };
      this.#onChunk();
    });
  }

  #replenishWindows(bytes: number): void {
    this.#received += bytes;
    if (this.#received < WINDOW_UPDATE_BYTES) return;
    for (const stream of [0, STREAM]) this.#write(FrameType.WindowUpdate, 0, stream, uint32(this.#received));
    this.#received = 0;
  }

  #write(type: number, flags: number, stream: number, payload: Buffer): void {
    const head = Buffer.alloc(FRAME_HEAD_BYTES);
    head.writeUIntBE(payload.length, 0, 3);
    head[3] = type;
    head[4] = flags;
    head.writeUInt32BE(stream, 5);
    this.#socket.write(Buffer.concat([head, payload]));
  }

  #frame(bytes: Buffer, at: number, end: number): void {
    const type = bytes[at + 3] as number;
    const flags = bytes[at + 4] as number;
    const start = at + FRAME_HEAD_BYTES;
    switch (type) {
      case FrameType.Data:
        if ((flags & Flag.Padded) !== 0) throw new Error("padding in a watch");
        this.#messages.push(bytes, start, end);
        this.#replenishWindows(end - start);
        break;
      case FrameType.Headers:
        if ((flags & Flag.EndStream) !== 0) throw new Error("a watch ended");
        break;
      case FrameType.Settings:
        if ((flags & Flag.Ack) === 0) this.#write(FrameType.Settings, Flag.Ack, 0, NOTHING);
        break;
      case FrameType.Ping:
        if ((flags & Flag.Ack) === 0) this.#write(FrameType.Ping, Flag.Ack, 0, bytes.subarray(start, end));
        break;
      case FrameType.RstStream:
      case FrameType.GoAway:
        throw new Error(`a watch was cut off by a frame of type ${type}`);
      default:
      // A window grew, or something that a client may ignore.
    }
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function setting(id: number, value: number): Buffer {
  return Buffer.concat([Buffer.from([0, id]), uint32(value)]);
}

/** The request's HPACK block: static table and plain literals, nothing indexed. Names and values below 127 bytes. */
function headerBlock(path: string, authority: string): Buffer {
  const text = (value: string): Buffer => Buffer.concat([Buffer.from([value.length]), Buffer.from(value, "latin1")]);
  return Buffer.concat([
    // ":method: POST" and ":scheme: http" are entries 3 and 6.
    Buffer.from([0x83, 0x86]),
    // Literals with the names of entries 4 (":path"), 1 (":authority") and 31 ("content-type": 15 and 16 more).
    ...[Buffer.from([0x04]), text(path), Buffer.from([0x01]), text(authority)],
    ...[Buffer.from([0x0f, 16]), text("application/grpc"), Buffer.from([0x00]), text("te"), text("trailers")],
  ]);
}

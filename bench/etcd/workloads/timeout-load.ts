/**
 * Repeats one request with another grpc-timeout in each call, as a Go client with a deadline does. h2load cannot do
 * that, and our gRPC client neither encodes headers as Go does nor is cheap enough. So this load writes its own frames,
 * from header blocks that were encoded in advance. Its few small requests never fill a server's window.
 */
import { connect, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import {
  DEFAULT_WINDOW,
  Flag,
  FRAME_HEADER_BYTES,
  FrameReader,
  FrameType,
  goBlocks,
  MAX_WINDOW,
  PREFACE,
  writeFrameHeader,
} from "@quorate/grpc/testing";
import { framed } from "../h2load.ts";
import { singleGet, singlePut } from "../messages.ts";
import { PUT, RANGE, secondsSince } from "./connections.ts";

/** This is far more than an HPACK table or a server's cache holds. */
const TIMEOUTS = 4_096;
const MAX_FRAME_BYTES = 16_384;
const NO_BYTES = new Uint8Array(0);
/** All connections share these buffers. Each reads and writes within one callback. */
const INPUT = new Uint8Array(64 * 1024);
const OUTPUT = new Uint8Array(64 * 1024);

type Job = {
  readonly call: "put" | "get";
  readonly port: number;
  readonly connections: number;
  readonly streams: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
};

/** `cpuPercent` is the generator's share of one core in the measured time. A call that fails ends the process. */
export async function changingTimeouts(job: Job): Promise<{ perSecond: number; cpuPercent: number; refused: 0 }> {
  const [{ path }, request] = job.call === "put" ? [PUT, singlePut()] : [RANGE, singleGet(false)];
  const blocks = goBlocks(path, TIMEOUTS);
  const loops = Array.from({ length: job.connections }, () => new CallLoop(job, blocks, framed(request)));
  const completed = (): number => loops.reduce((sum, loop) => sum + loop.completed, 0);
  await delay(job.warmUpSeconds * 1_000);
  const before = { at: performance.now(), cpu: process.cpuUsage(), calls: completed() };
  await delay(job.seconds * 1_000);
  const seconds = secondsSince(before.at);
  const { user, system } = process.cpuUsage(before.cpu);
  return { perSecond: (completed() - before.calls) / seconds, cpuPercent: (user + system) / 1e4 / seconds, refused: 0 };
}

/** One connection, which starts a new call whenever one ends. */
class CallLoop {
  completed = 0;
  readonly #blocks: readonly Uint8Array[];
  readonly #body: Uint8Array;
  readonly #socket: Socket;
  /** The open calls that have received a response. A unary call that fails has none. */
  readonly #responded = new Set<number>();
  #started = 0;
  #outputBytes = 0;

  constructor({ port, streams }: Job, blocks: readonly Uint8Array[], body: Uint8Array) {
    this.#blocks = blocks;
    this.#body = body;
    const reader = new FrameReader(MAX_FRAME_BYTES, this.#onFrame.bind(this));
    const callback = (length: number): boolean => {
      reader.push(INPUT.subarray(0, length), 0);
      this.#flush();
      return true;
    };
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer: INPUT, callback } });
    this.#socket.on("end", () => this.#socket.destroy(new Error("the load lost its connection")));
    this.#socket.write(PREFACE);
    this.#frame(FrameType.Settings, 0, 0, NO_BYTES);
    // This window lasts for millions of responses on each connection.
    const increment = Buffer.alloc(4);
    increment.writeUInt32BE(MAX_WINDOW - DEFAULT_WINDOW);
    this.#frame(FrameType.WindowUpdate, 0, 0, increment);
    for (let i = 0; i < streams; i++) this.#startCall();
    this.#flush();
  }

  #onFrame(type: number, flags: number, id: number, bytes: Uint8Array, start: number, end: number): void {
    if (type === FrameType.Data) this.#responded.add(id);
    else if (type === FrameType.Headers && (flags & Flag.EndStream) !== 0) {
      if (!this.#responded.delete(id)) throw new Error("a call ended without a response");
      this.completed++;
      this.#startCall();
    } else if (type === FrameType.Settings && flags === 0) this.#frame(type, Flag.Ack, 0, NO_BYTES);
    else if (type === FrameType.Ping) this.#frame(type, Flag.Ack, 0, bytes.subarray(start, end));
    else if (type === FrameType.RstStream || type === FrameType.Goaway)
      throw new Error("the server ended a call early");
  }

  #startCall(): void {
    const id = 2 * this.#started + 1;
    this.#frame(FrameType.Headers, Flag.EndHeaders, id, this.#blocks[this.#started++ % TIMEOUTS] as Uint8Array);
    this.#frame(FrameType.Data, Flag.EndStream, id, this.#body);
  }

  #frame(type: number, flags: number, id: number, payload: Uint8Array): void {
    writeFrameHeader(OUTPUT, this.#outputBytes, payload.length, type, flags, id);
    OUTPUT.set(payload, this.#outputBytes + FRAME_HEADER_BYTES);
    this.#outputBytes += FRAME_HEADER_BYTES + payload.length;
  }

  #flush(): void {
    if (this.#outputBytes > 0) this.#socket.write(Buffer.from(OUTPUT.subarray(0, this.#outputBytes)));
    this.#outputBytes = 0;
  }
}

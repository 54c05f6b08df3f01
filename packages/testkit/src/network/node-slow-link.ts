/**
 * TCP relays on loopback that behave like a long or thin link. Their connections share its rate in each direction, in
 * turns, and a new connection takes a round trip before its first byte leaves.
 */
import { connect, createServer, type Server, type Socket } from "node:net";
import { pipeline, Transform } from "node:stream";
import type { TestContext } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { freePort } from "./node-free-port.ts";
import { listenOnLoopback } from "./node-listen.ts";

export type LinkShape = {
  readonly roundTripMs?: number;
  readonly bytesPerSecond?: number;
  /** Only connections whose first request contains this text are slow. */
  readonly only?: string;
  /** Whether a chunk is lost. As in TCP, nothing that follows it in that direction of its connection arrives either. */
  readonly loses?: (bytes: number, isFromServer: boolean) => boolean;
};

type Direction = { busyUntilMs: number; bytesInFlight: number };
/** `request` is the beginning of its latest HTTP/1.1 request. */
type Relayed = { request: string; isForgotten: boolean };
type Segment = { readonly bytes: Buffer; readonly dueMs: number };

const SEGMENT_BYTES = 4 * 1024;
/** A connection that has this many segments in flight is not read, so the sender notices a frozen receiver. */
const MAX_SEGMENTS = 512;

export class SlowLink {
  /** A change applies to the bytes that are sent afterwards. */
  shape: LinkShape;
  /** The most that one direction has carried at a time. */
  maxBytesInFlight = 0;
  /** In both directions together. */
  carriedBytes = 0;
  readonly #up: Direction = { busyUntilMs: 0, bytesInFlight: 0 };
  readonly #down: Direction = { busyUntilMs: 0, bytesInFlight: 0 };
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #relayed = new Set<Relayed>();

  /** @param t closes the link when it ends. */
  constructor(shape: LinkShape, t?: TestContext) {
    this.shape = shape;
    t?.after(() => this.close());
  }

  /** Returns a port that leads to `target`. */
  async open(target: number, port?: number): Promise<number> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (near) => this.#accept(near, target));
    this.#servers.push(server);
    const own = port ?? (await freePort());
    await listenOnLoopback(server, own);
    return own;
  }

  /** Takes over a port, and returns the one on which its server must listen instead. */
  async intercept(port: number): Promise<number> {
    const hidden = await freePort();
    await this.open(hidden, port);
    return hidden;
  }

  /**
   * Forgets open connections, as a NAT does: nothing passes any more, and neither end is told. Returns their number.
   * @param request selects those whose latest HTTP/1.1 request matches it.
   */
  forget(request: string | RegExp = ""): number {
    const chosen = [...this.#relayed].filter((one) => !one.isForgotten && one.request.match(request));
    for (const one of chosen) one.isForgotten = true;
    return chosen.length;
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(near: Socket, target: number): void {
    const far = connect({ host: "127.0.0.1", port: target, noDelay: true, allowHalfOpen: true });
    for (const socket of [near, far]) this.#sockets.add(socket.on("close", () => this.#sockets.delete(socket)));
    let head = "";
    near.once("data", (chunk: Buffer) => {
      head = chunk.toString("latin1", 0, SEGMENT_BYTES);
    });
    const relayed = { request: "", isForgotten: false };
    this.#relayed.add(relayed);
    near.on("close", () => this.#relayed.delete(relayed));
    near.on("data", (chunk: Buffer) => {
      relayed.request = /^(GET|POST) \S+/.exec(chunk.toString("latin1", 0, 100))?.[0] ?? relayed.request;
    });
    const shape = (): LinkShape => (head.includes(this.shape.only ?? "") ? this.shape : {});
    // A failure destroys both sockets, and their users see that.
    const forward = (from: Socket, to: Socket, direction: Direction): unknown =>
      pipeline(
        from,
        this.#sender(direction, shape),
        (sent: AsyncIterable<Segment>) => whenDue(sent, direction, relayed),
        to,
        () => {},
      );
    forward(near, far, this.#up);
    forward(far, near, this.#down);
  }

  #sender(direction: Direction, shape: () => LinkShape): Transform {
    const openedMs = performance.now();
    let isStuck = false;
    const send = async (chunk: Buffer): Promise<void> => {
      isStuck ||= shape().loses?.(chunk.length, direction === this.#down) === true;
      if (isStuck) return;
      for (let at = 0; at < chunk.length && !sender.destroyed;) {
        const { roundTripMs = 0, bytesPerSecond } = shape();
        const bytes = chunk.subarray(at, bytesPerSecond === undefined ? undefined : at + SEGMENT_BYTES);
        at += bytes.length;
        if (bytesPerSecond !== undefined) {
          const startMs = Math.max(direction.busyUntilMs, performance.now());
          direction.busyUntilMs = startMs + (1_000 * bytes.length) / bytesPerSecond;
          await until(startMs);
        }
        this.carriedBytes += bytes.length;
        direction.bytesInFlight += bytes.length;
        this.maxBytesInFlight = Math.max(this.maxBytesInFlight, direction.bytesInFlight);
        sender.push({ bytes, dueMs: Math.max(performance.now(), openedMs + roundTripMs) + roundTripMs / 2 });
      }
    };
    const sender: Transform = new Transform({
      readableObjectMode: true,
      readableHighWaterMark: MAX_SEGMENTS,
      transform: (chunk: Buffer, _, done) => void send(chunk).then(() => done(), done),
    });
    return sender;
  }
}

async function* whenDue(
  segments: AsyncIterable<Segment>,
  direction: Direction,
  relayed: Relayed,
): AsyncGenerator<Buffer> {
  for await (const { bytes, dueMs } of segments) {
    await until(dueMs);
    direction.bytesInFlight -= bytes.length;
    if (relayed.isForgotten) await new Promise(() => {});
    yield bytes;
  }
  if (relayed.isForgotten) await new Promise(() => {});
}

/** A timer can fire up to a millisecond early. */
async function until(ms: number): Promise<void> {
  while (performance.now() < ms) await delay(Math.max(1, Math.ceil(ms - performance.now())));
}

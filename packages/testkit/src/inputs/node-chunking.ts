/**
 * Checks that the cost of buffering follows the bytes, however they are split. The code under test gets the same input
 * whole, in single bytes, and in random pieces with empty ones between them. Nothing is timed:
 *
 * - Work is the number of elements that the built-in array methods move, copy or visit.
 * - Memory is what survives a garbage collection just before the last byte arrives, beyond that for the whole input.
 *
 * Both are counted for the whole process, so the test needs a process of its own.
 */
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { EMPTY_BYTES, equalBytes, type Prng } from "@quorate/base";
import { until } from "../node-wait.ts";
import { withSeedAsync } from "../seed.ts";

/** An array costs at least 96 bytes, so keeping one for each of these bytes takes over 3 MiB. */
const PAYLOAD_BYTES = 32 * 1024;
/** Most of this is room for compiled code, sockets and the test's own objects. */
const MAX_RETAINED_BYTES = 2 * 1024 * 1024;
/** Quadratic work is thousands for each byte. */
const MAX_WORK_PER_BYTE = 100;
const SOCKET_CHANNELS = ["net.client.socket", "net.server.socket"];

/** Each function returns the length of piece number `i`. */
const SPLITS: Readonly<Record<string, (i: number, prng: Prng) => number>> = {
  whole: () => Number.POSITIVE_INFINITY,
  "in single bytes": () => 1,
  "in random and empty pieces": (i, prng) => (i % 2 === 0 ? 0 : 1 + prng.below(prng.below(50) === 0 ? 1_000 : 8)),
};

/** `run` passes `payload`, which is random letters, through the code under test and returns what came out. */
export function checkChunking(
  file: string,
  run: (splitter: Splitter, payload: Uint8Array) => Promise<Uint8Array>,
): Promise<void> {
  return withSeedAsync(file, async ({ prng }) => {
    const payload = Uint8Array.from({ length: PAYLOAD_BYTES }, () => 97 + prng.below(26));
    let wholeBytes: number | undefined;
    for (const [name, lengthOf] of Object.entries(SPLITS)) {
      const splitter = new Splitter((i) => lengthOf(i, prng));
      const given = payload.slice();
      for (const channel of SOCKET_CHANNELS) subscribe(channel, splitter.onSocket);
      const { result, work } = await countWork(() => run(splitter, given));
      for (const channel of SOCKET_CHANNELS) unsubscribe(channel, splitter.onSocket);
      assert.ok(equalBytes(result, payload), `${name}: the result differs`);
      assert.ok(equalBytes(given, payload), `${name}: the input was modified`);
      wholeBytes ??= splitter.liveBytes;
      const retainedBytes = splitter.liveBytes - wholeBytes;
      const cost = `${name}: ${PAYLOAD_BYTES} bytes took ${work} steps and retained ${retainedBytes} bytes`;
      assert.ok(work <= MAX_WORK_PER_BYTE * PAYLOAD_BYTES && retainedBytes <= MAX_RETAINED_BYTES, cost);
    }
  });
}

/** Delivers an input in pieces. The last byte always comes by itself, after the memory was measured. */
export class Splitter {
  /** The memory of the process, once it has been measured. */
  liveBytes: number = Number.NaN;
  readonly #lengthOf: (i: number) => number;
  readonly #sockets: Socket[] = [];

  constructor(lengthOf: (i: number) => number) {
    this.#lengthOf = lengthOf;
  }

  readonly onSocket = (message: unknown): void => void this.#sockets.push((message as { socket: Socket }).socket);

  /** Calls `take` with each piece. */
  async feed(input: Uint8Array, take: (piece: Uint8Array) => void): Promise<void> {
    for await (const pieces of this.#phases(input)) for (const piece of pieces) take(piece);
  }

  /** Yields the pieces. This is no generator, whose extra promises are slow under node:test. */
  stream(input: Uint8Array): AsyncIterable<Uint8Array> {
    const phases = this.#phases(input);
    let pieces: Iterator<Uint8Array> = [EMPTY_BYTES].values();
    const next = async (): Promise<IteratorResult<Uint8Array>> => {
      const piece = pieces.next();
      if (!piece.done) return piece;
      const phase = await phases.next();
      if (phase.done) return phase;
      pieces = phase.value;
      return next();
    };
    return { [Symbol.asyncIterator]: () => ({ next }) };
  }

  /** Writes each piece as the latin1 text that `frame` returns. Both ends of `socket` must be in this process. */
  async send(socket: Socket, input: Uint8Array, frame: (piece: string) => string): Promise<void> {
    const unread = (): number => this.#sockets.reduce((sum, one) => sum + one.bytesWritten - one.bytesRead, 0);
    const framed = (pieces: Iterable<Uint8Array>): string =>
      Array.from(pieces, (piece) => frame(String.fromCharCode(...piece))).join("");
    for await (const pieces of this.#phases(input)) {
      socket.write(framed(pieces), "latin1");
      if (Number.isNaN(this.liveBytes)) await until(() => unread() === 0, "the pieces to be read");
    }
  }

  /** Sends an HTTP/1.1 message with a chunk for each piece. An empty chunk would end the body, so there are none. */
  async sendChunked(socket: Socket, firstLine: string, body: Uint8Array): Promise<void> {
    socket.write(`${firstLine}\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n`);
    await this.send(socket, body, (piece) => piece && `${piece.length.toString(16)}\r\n${piece}\r\n`);
    socket.write("0\r\n\r\n");
  }

  async *#phases(input: Uint8Array): AsyncGenerator<IterableIterator<Uint8Array>, void> {
    yield this.#split(input.subarray(0, -1));
    this.liveBytes = await liveBytes();
    yield this.#split(input.subarray(-1));
  }

  *#split(input: Uint8Array): Generator<Uint8Array, void> {
    for (let at = 0, i = 0; at < input.length; i++) {
      const piece = input.subarray(at, at + this.#lengthOf(i));
      at += piece.length;
      yield piece;
    }
  }
}

let collectGarbage: (() => void) | undefined;

async function liveBytes(): Promise<number> {
  if (collectGarbage === undefined) {
    process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
    collectGarbage = process.getBuiltinModule("node:vm").runInNewContext("gc") as () => void;
  }
  // node:test forgets a promise only in the turn after its collection, and buffers are freed in the background.
  for (let i = 0; i < 2; i++) {
    await nextTurn();
    collectGarbage();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

type Sized = { readonly length: number };
type Counted = readonly [owner: object, names: readonly string[], costs: "this" | "argument" | "result"];

/** The methods whose cost is the length of an array. */
const COUNTED: readonly Counted[] = [
  [Array.prototype, ["shift", "unshift", "splice", "reduce"], "this"],
  [Array.prototype, ["slice", "concat"], "result"],
  [Object.getPrototypeOf(Uint8Array.prototype), ["set"], "argument"],
  [Object.getPrototypeOf(Uint8Array.prototype), ["slice"], "result"],
  [Buffer, ["concat"], "result"],
];

async function countWork<T>(run: () => Promise<T>): Promise<{ readonly result: T; readonly work: number }> {
  let work = 0;
  const restorers = COUNTED.flatMap(([owner, names, costs]) =>
    names.map((name) => {
      const original = Reflect.get(owner, name) as (...args: Sized[]) => Sized;
      Reflect.set(owner, name, function counted(this: Sized, ...args: Sized[]): Sized {
        const result = original.apply(this, args);
        work += { this: this, argument: args[0]!, result }[costs].length;
        return result;
      });
      return () => Reflect.set(owner, name, original);
    }),
  );
  try {
    const result = await run();
    return { result, work };
  } finally {
    for (const restore of restorers) restore();
  }
}

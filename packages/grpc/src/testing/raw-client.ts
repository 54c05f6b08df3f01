/** A client that writes raw frames, without a socket and on simulated time, to test input that no library sends. */
import { Deadlines } from "../deadlines.ts";
import type { Gzip } from "../gzip-queue.ts";
import { HpackEncoder } from "../hpack/encoder.ts";
import { HeaderField } from "../hpack/header-field.ts";
import { Flag, FrameType, PREFACE, readUint24, readUint32, writeFrameHeader, writeUint32 } from "../http2/frame.ts";
import { DEFAULT_LIMITS, type Limits, newSharedUsage, type SharedUsage } from "../http2/limits.ts";
import { BufferPool } from "../http2/output.ts";
import { SERVER_KEEPALIVE } from "../http2/ping-policy.ts";
import { bytesMethod, type MethodDescriptor } from "../method.ts";
import { NodeGzip } from "../node-gzip.ts";
import { Router } from "../router.ts";
import type { ServerCall } from "../server-call.ts";
import { ServerConnection } from "../server-connection.ts";
import type { MethodObserver } from "../server-method.ts";

export type Frame = {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly payload: Uint8Array;
};

type Method = MethodDescriptor<Uint8Array, Uint8Array>;

export const UNARY: Method = bytesMethod("/test.T/Unary", { isClientStreaming: false, isServerStreaming: false });
export const SERVER: Method = bytesMethod("/test.T/Server", { isClientStreaming: false, isServerStreaming: true });
export const BIDI: Method = bytesMethod("/test.T/Bidi", { isClientStreaming: true, isServerStreaming: true });
export const CLIENT: Method = bytesMethod("/test.T/Client", { isClientStreaming: true, isServerStreaming: false });

export function frame(
  type: number,
  flags: number,
  id: number,
  payload: Uint8Array | readonly number[] = [],
): Uint8Array {
  const out = new Uint8Array(9 + payload.length);
  writeFrameHeader(out, 0, payload.length, type, flags, id);
  out.set(payload, 9);
  return out;
}

export function uint32(value: number): Uint8Array {
  const out = new Uint8Array(4);
  writeUint32(out, 0, value);
  return out;
}

type RawDeps = { readonly gzip?: Gzip; readonly observer?: MethodObserver };

export class RawClient {
  nowMs = 0;
  readonly calls: ServerCall<Uint8Array, Uint8Array>[] = [];
  readonly deadlines: Deadlines = new Deadlines(0);
  readonly core: ServerConnection;
  readonly #encoder = new HpackEncoder();

  /** Pass the same `holdings` to several clients to test the limits that connections share. */
  constructor(
    limits: Partial<Limits> = {},
    greets = true,
    holdings: SharedUsage = newSharedUsage(),
    { gzip = new NodeGzip(), observer }: RawDeps = {},
  ) {
    const router = new Router()
      .handle(UNARY, (_request, call) => void this.calls.push(call), observer)
      .handle(SERVER, (_request, call) => void this.calls.push(call), observer)
      .handleStream(CLIENT, (call) => void this.calls.push(call), observer)
      .handleStream(BIDI, (call) => void this.calls.push(call), observer);
    this.core = new ServerConnection(
      {
        router,
        limits: { ...DEFAULT_LIMITS, ...limits },
        keepalive: SERVER_KEEPALIVE,
        maxReceiveBytes: 2_097_152,
        http: undefined,
      },
      {
        pool: new BufferPool(),
        now: () => this.nowMs,
        wake: () => {},
        deadlines: this.deadlines,
        gzip,
        holdings,
        peer: undefined,
      },
    );
    if (!greets) return;
    this.send(PREFACE, frame(FrameType.Settings, 0, 0), frame(FrameType.Settings, Flag.Ack, 0));
    this.frames();
  }

  send(...parts: readonly Uint8Array[]): void {
    for (const part of parts) this.core.connection.receive(part);
  }

  /** Returns the frames that the server has sent since the previous call. */
  frames(): Frame[] {
    this.core.connection.flush();
    const { out } = this.core.connection.sender;
    const { length } = out;
    const bytes = out.take();
    const frames: Frame[] = [];
    for (let at = 0; at < length;) {
      const end = at + 9 + readUint24(bytes, at);
      frames.push({
        type: bytes[at + 3]!,
        flags: bytes[at + 4]!,
        id: readUint32(bytes, at + 5),
        payload: bytes.slice(at + 9, end),
      });
      at = end;
    }
    return frames;
  }

  block(path: string, more: readonly HeaderField[] = []): Uint8Array {
    const pairs = [
      [":method", "POST"],
      [":scheme", "http"],
      [":path", path],
      ["content-type", "application/grpc"],
    ] as const;
    return this.#encoder.encode([...pairs.map(([name, value]) => new HeaderField(name, value)), ...more]).slice();
  }

  open(id: number, path: string = UNARY.path, more: readonly HeaderField[] = []): void {
    this.send(frame(FrameType.Headers, Flag.EndHeaders, id, this.block(path, more)));
  }

  call(id: number, path: string = UNARY.path): void {
    this.open(id, path);
    this.send(frame(FrameType.Data, Flag.EndStream, id, [0, 0, 0, 0, 0]));
  }

  /** Sends `part` up to `limit` times, until the connection closes. Returns the count and the reason for closing. */
  until(limit: number, part: (n: number) => readonly Uint8Array[]): { readonly n: number; readonly why: string } {
    for (let n = 1; n <= limit; n++) {
      this.send(...part(n));
      const { reason } = this.core.connection;
      if (reason !== undefined) return { n, why: `${reason.code}: ${reason.message}` };
    }
    return { n: limit, why: "nothing" };
  }

  tick(ms: number): void {
    this.nowMs += ms;
    this.core.tick(this.nowMs);
  }

  get why(): string {
    const { reason } = this.core.connection;
    return reason === undefined ? "nothing" : `${reason.code}: ${reason.message}`;
  }
}
export function resets(frames: readonly Frame[]): string[] {
  return frames
    .filter(({ type }) => type === FrameType.RstStream)
    .map(({ id, payload }) => `${id}:${readUint32(payload, 0)}`);
}

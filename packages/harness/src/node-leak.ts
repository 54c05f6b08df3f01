/**
 * A client that leaks: it opens things of one kind as fast as the server responds, and never closes any. It connects
 * from `LEAK_ADDRESS`, which needs Linux, so that the server can tell it from the other clients of a test.
 */
import { request } from "node:http";
import { type ClientHttp2Session, type ClientHttp2Stream, connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import {
  ElectionService,
  encodeUtf8,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  type Method,
  newLeaseGrantRequest,
  WatchService,
} from "@quorate/proto";
import { getPrefix, watchPrefix } from "./requests.ts";

export const LEAK_ADDRESS = "127.0.0.2";
/** The leaked watches and reads are on this prefix. */
export const LEAK_PREFIX = "leak/";
export const LEAK_KINDS = [
  "streams",
  "watches",
  "long-keys",
  "unread",
  "unread-ranges",
  "renewals",
  "health",
  "locks",
  "observers",
  "json",
  "connections",
  "tls",
] as const;
export type LeakKind = (typeof LEAK_KINDS)[number];

/** Resolves to the reason of a refusal, or to undefined if the thing is now open. */
type Attempt = Promise<string | undefined>;

const AT_ONCE = 32;
const PREFIX_BYTES = 5;
const WATCH = watchPrefix(LEAK_PREFIX);
const JSON_WATCH = JSON.stringify({ create_request: { key: btoa(LEAK_PREFIX) } });
const ignore = (): void => {};

export class Leak {
  opened = 0;
  refused = 0;
  /** The reason of the last refusal. */
  refusal: string | undefined;
  readonly #port: number;
  readonly #token: string | undefined;
  readonly #sessions = new Set<{ destroy(): unknown }>();
  #session: ClientHttp2Session | undefined;
  #watches: { readonly stream: ClientHttp2Stream; readonly waiting: ((why?: string) => void)[] } | undefined;
  #lease: Promise<bigint> | undefined;
  #isStopped = false;

  constructor(port: number, token?: string) {
    this.#port = port;
    this.#token = token;
  }

  /** Leaks until `isDone` or `close`. */
  async run(kind: LeakKind, isDone: () => boolean): Promise<void> {
    const loop = async (): Promise<void> => {
      while (!this.#isStopped && !isDone()) {
        const refusal = await this.#attempt(kind);
        if (this.#isStopped) return;
        this[refusal === undefined ? "opened" : "refused"]++;
        this.refusal = refusal ?? this.refusal;
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, loop));
  }

  close(): void {
    this.#isStopped = true;
    for (const session of this.#sessions) session.destroy();
  }

  #attempt(kind: LeakKind): Attempt {
    const name = encodeUtf8("leak-queue");
    switch (kind) {
      case "streams":
        return responseOf(this.#call(WatchService.watch, WATCH).resume());
      case "watches":
        return this.#watch(LEAK_PREFIX);
      case "long-keys":
        return this.#watch(LEAK_PREFIX.padEnd(20_000, "k"));
      case "unread":
        return responseOf(this.#call(WatchService.watch, WATCH));
      case "unread-ranges":
        return responseOf(this.#call(KVService.rangeStream, getPrefix(LEAK_PREFIX)));
      case "renewals":
        return responseOf(this.#call(LeaseService.leaseKeepAlive, { ID: 1n }).resume());
      case "health":
        return responseOf(this.#call(HealthService.watch, { service: "" }).resume());
      case "locks":
        return this.#lock(name);
      case "observers":
        return this.#untilHandled(this.#call(ElectionService.observe, { name }));
      case "json":
        return this.#jsonWatch();
      case "connections":
      case "tls":
        return new Promise((resolve) => {
          const session = this.#connect(kind === "tls");
          session.once("remoteSettings", () => resolve(undefined)).once("close", () => resolve("closed"));
        });
    }
  }

  #connect(isSecure: boolean): ClientHttp2Session {
    const place = { host: "127.0.0.1", port: this.#port, localAddress: LEAK_ADDRESS };
    const createConnection = () =>
      isSecure ? connectTls({ ...place, ALPNProtocols: ["h2"], rejectUnauthorized: false }) : connect(place);
    const options = { createConnection, maxSessionMemory: 4_000, peerMaxConcurrentStreams: 2 ** 30 };
    const session = connectHttp2(`http://127.0.0.1:${this.#port}`, options).on("error", ignore);
    this.#sessions.add(session);
    return session.once("close", () => this.#sessions.delete(session));
  }

  #call<Req, Res>(method: Method<Req, Res>, message: Req | undefined): ClientHttp2Stream {
    this.#session ??= this.#connect(false);
    const headers = { ":method": "POST", ":path": method.path, "content-type": "application/grpc", te: "trailers" };
    const stream = this.#session
      .request({ ...headers, ...(this.#token && { token: this.#token }) })
      .on("error", ignore);
    if (message !== undefined) stream.write(framed(method.encodeRequest(message)));
    if (!method.isClientStreaming) stream.end();
    return stream;
  }

  /** Creates a watch on the one stream that all watches share. */
  #watch(prefix: string): Attempt {
    this.#watches ??= this.#openWatches();
    const { stream, waiting } = this.#watches;
    stream.write(framed(WatchService.watch.encodeRequest(watchPrefix(prefix))));
    return new Promise((resolve) => waiting.push(resolve));
  }

  #openWatches(): { stream: ClientHttp2Stream; waiting: ((why?: string) => void)[] } {
    const waiting: ((why?: string) => void)[] = [];
    const stream = this.#call(WatchService.watch, undefined);
    onMessages(stream, (bytes) => {
      const { created, cancelReason } = WatchService.watch.decodeResponse(bytes);
      if (created) waiting.shift()?.(cancelReason || undefined);
    });
    stream.once("close", () => {
      this.#isStopped = true;
      for (const resolve of waiting) resolve("closed");
    });
    return { stream, waiting };
  }

  /** All calls share a lease, and so a key. They wait behind the key of the first call, which has its own lease. */
  async #lock(name: Uint8Array): Attempt {
    this.#lease ??= this.#grant().then(async (lease) => {
      await responseOf(this.#call(LockService.lock, { name, lease }).resume());
      return this.#grant();
    });
    return this.#untilHandled(this.#call(LockService.lock, { name, lease: await this.#lease }), true);
  }

  #grant(): Promise<bigint> {
    const stream = this.#call(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL: 3_600 }));
    return new Promise((resolve) => {
      onMessages(stream, (bytes) => resolve(LeaseService.leaseGrant.decodeResponse(bytes).ID));
      stream.once("close", () => resolve(0n));
    });
  }

  /** A call that waits gets no response. It counts as open once a later call has been served. */
  #untilHandled(stream: ClientHttp2Stream, writes = false): Attempt {
    const later = writes
      ? this.#call(LeaseService.leaseRevoke, { ID: 1n })
      : this.#call(KVService.range, getPrefix("none"));
    return Promise.race([responseOf(stream.resume()), responseOf(later.resume()).then(() => undefined)]);
  }

  #jsonWatch(): Attempt {
    return new Promise((resolve) => {
      const place = { host: "127.0.0.1", port: this.#port, localAddress: LEAK_ADDRESS, agent: false };
      const call = request({ ...place, method: "POST", path: "/v3/watch" }, (response) => {
        response.on("error", ignore).resume();
        if (response.statusCode !== 200) call.destroy();
        resolve(response.statusCode === 200 ? undefined : `HTTP ${response.statusCode}`);
      });
      this.#sessions.add(call);
      call.on("error", () => resolve("closed")).once("close", () => this.#sessions.delete(call));
      call.end(JSON_WATCH);
    });
  }
}

function responseOf(stream: ClientHttp2Stream): Attempt {
  return new Promise((resolve) => {
    stream.once("close", () => resolve("closed"));
    stream.once("response", ({ "grpc-message": message }) => {
      if (message !== undefined) stream.resume().close();
      resolve(message === undefined ? undefined : decodeURIComponent(`${message}`));
    });
  });
}

function framed(message: Uint8Array): Buffer {
  const frame = Buffer.concat([Buffer.alloc(PREFIX_BYTES), message]);
  frame.writeUInt32BE(message.length, 1);
  return frame;
}

function onMessages(stream: ClientHttp2Stream, take: (message: Uint8Array) => void): void {
  let rest: Buffer = Buffer.alloc(0);
  stream.on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= PREFIX_BYTES && rest.length >= PREFIX_BYTES + rest.readUInt32BE(1)) {
      const end = PREFIX_BYTES + rest.readUInt32BE(1);
      take(rest.subarray(PREFIX_BYTES, end));
      rest = rest.subarray(end);
    }
  });
}

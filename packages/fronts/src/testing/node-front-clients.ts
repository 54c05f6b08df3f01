/** The same requests over every front, from clients that send many at once and read only when a test says so. */
import { once } from "node:events";
import * as http2 from "node:http2";
import { connect } from "node:net";
import type { TestContext } from "node:test";
import { get, getPrefix, put, watchPrefix } from "@quorate/harness";
import { encodePutRequest, encodeRangeRequest, encodeWatchRequest, KVService, WatchService } from "@quorate/proto";
import { HOST } from "./node-http-lab.ts";

export type RawRequest = {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
};

/** Reads are serializable, so that they succeed while a lab holds proposals back. */
export type Requests = {
  get(key: string): RawRequest;
  list(prefix: string): RawRequest;
  put(key: string, value: string): RawRequest;
  watch(prefix: string): RawRequest;
};

export interface RawConnection {
  /** Sends a request `count` times. Responses wait until `readAll`. */
  send(request: RawRequest, count: number): void;
  /** Sends a request `count` times, but withholds the last byte of each body. */
  sendUnfinished(request: RawRequest, count: number): void;
  /** Reads all responses, and resolves with the number of successful ones and the bytes received. */
  readAll(): Promise<{ readonly successes: number; readonly bytes: number }>;
  close(): void;
}

export type Front = {
  readonly name: string;
  readonly requests: Requests;
  readonly open: (t: TestContext, port: number) => RawConnection;
};

export function grpcRequest(path: string, message: Uint8Array): RawRequest {
  const body = Buffer.concat([Buffer.alloc(5), message]);
  body.writeUint32BE(message.length, 1);
  return { method: "POST", path, headers: { "content-type": "application/grpc", te: "trailers" }, body };
}

const GRPC: Requests = {
  get: (key) => grpcRequest(KVService.range.path, encodeRangeRequest(get(key, { serializable: true }))),
  list: (prefix) => grpcRequest(KVService.range.path, encodeRangeRequest(getPrefix(prefix, { serializable: true }))),
  put: (key, value) => grpcRequest(KVService.put.path, encodePutRequest(put(key, value))),
  watch: (prefix) => grpcRequest(WatchService.watch.path, encodeWatchRequest(watchPrefix(prefix))),
};

const base64 = (data: string | Uint8Array | undefined): string => Buffer.from(data ?? "").toString("base64");
const post = (path: string, json: unknown): RawRequest => ({
  method: "POST",
  path,
  body: Buffer.from(JSON.stringify(json)),
});
const under = (prefix: string): object => ({ key: base64(prefix), range_end: base64(getPrefix(prefix).rangeEnd) });

const JSON_GATEWAY: Requests = {
  get: (key) => post("/v3/kv/range", { key: base64(key), serializable: true }),
  list: (prefix) => post("/v3/kv/range", { ...under(prefix), serializable: true }),
  put: (key, value) => post("/v3/kv/put", { key: base64(key), value: base64(value) }),
  watch: (prefix) => post("/v3/watch", { create_request: under(prefix) }),
};

const KV_PATHS: Requests = {
  get: (key) => ({ method: "GET", path: `/kv/${key}?serializable` }),
  list: (prefix) => ({ method: "GET", path: `/kv/${prefix}?prefix&serializable` }),
  put: (key, value) => ({ method: "PUT", path: `/kv/${key}`, body: Buffer.from(value) }),
  watch: (prefix) => ({ method: "GET", path: `/kv/${prefix}?prefix&watch` }),
};

/** Each request has a stream. The windows are small, so that unread responses stay in the server. */
class Http2Connection implements RawConnection {
  readonly #session: http2.ClientHttp2Session;
  readonly #streams: { readonly stream: http2.ClientHttp2Stream; isSuccess: boolean }[] = [];

  constructor(t: TestContext, port: number) {
    const options = { maxSessionMemory: 4_096, peerMaxConcurrentStreams: 10_000, settings: { initialWindowSize: 1 } };
    this.#session = http2.connect(`http://${HOST}:${port}`, options).on("error", () => {});
    t.after(() => this.close());
  }

  send(request: RawRequest, count: number): void {
    for (let i = 0; i < count; i++) this.#open(request).end(request.body);
  }

  sendUnfinished(request: RawRequest, count: number): void {
    for (let i = 0; i < count; i++) this.#open(request).write(request.body?.subarray(0, -1));
  }

  async readAll(): Promise<{ successes: number; bytes: number }> {
    this.#session.settings({ initialWindowSize: 1024 * 1024 });
    let bytes = 0;
    const streams = this.#streams.splice(0);
    for (const { stream } of streams) stream.on("data", (chunk: Buffer) => (bytes += chunk.length)).resume();
    await Promise.all(streams.filter(({ stream }) => !stream.destroyed).map(({ stream }) => once(stream, "close")));
    return { successes: streams.filter(({ isSuccess }) => isSuccess).length, bytes };
  }

  close(): void {
    this.#session.destroy();
  }

  #open({ method, path, headers }: RawRequest): http2.ClientHttp2Stream {
    const stream = this.#session.request({ ":method": method, ":path": path, ...headers }, { endStream: false });
    const entry = { stream, isSuccess: false };
    stream.on("error", () => {}).pause();
    stream.on("response", (fields) => {
      entry.isSuccess = fields["content-type"] !== "application/grpc" && Number(fields[":status"]) < 300;
    });
    stream.on("trailers", (fields) => (entry.isSuccess = fields["grpc-status"] === "0"));
    this.#streams.push(entry);
    return stream;
  }
}

const SUCCESS = "HTTP/1.1 20";

/** Pipelines its requests. */
class Http1Connection implements RawConnection {
  readonly #socket: ReturnType<typeof connect>;

  constructor(t: TestContext, port: number) {
    this.#socket = connect(port, HOST).pause();
    this.#socket.on("error", () => {});
    t.after(() => this.close());
  }

  send(request: RawRequest, count: number): void {
    for (let i = 0; i < count; i++) this.#write(request, request.body);
  }

  /** On HTTP/1.1 no request can follow an unfinished one, so only the last request is left unfinished. */
  sendUnfinished(request: RawRequest, count: number): void {
    this.send(request, count - 1);
    this.#write(request, request.body?.subarray(0, -1));
  }

  async readAll(): Promise<{ successes: number; bytes: number }> {
    this.#write({ method: "GET", path: "/kv/no-such-key?serializable", headers: { connection: "close" } }, undefined);
    let [successes, bytes, tail] = [0, 0, ""];
    for await (const chunk of this.#socket as AsyncIterable<Buffer>) {
      const text = tail + chunk.toString("latin1");
      successes += text.split(SUCCESS).length - 1;
      tail = text.slice(1 - SUCCESS.length);
      bytes += chunk.length;
    }
    return { successes, bytes };
  }

  close(): void {
    this.#socket.destroy();
  }

  #write({ method, path, headers, body }: RawRequest, sent: Uint8Array | undefined): void {
    const fields = Object.entries({ host: HOST, "content-length": body?.length ?? 0, ...headers });
    const lines = [`${method} ${path} HTTP/1.1`, ...fields.map(([name, value]) => `${name}: ${value}`)];
    this.#socket.write(`${lines.join("\r\n")}\r\n\r\n`);
    if (sent !== undefined) this.#socket.write(sent);
  }
}

export const overHttp1: Front["open"] = (t, port) => new Http1Connection(t, port);
export const overHttp2: Front["open"] = (t, port) => new Http2Connection(t, port);

export const FRONTS: readonly Front[] = [
  { name: "gRPC", requests: GRPC, open: overHttp2 },
  { name: "JSON over HTTP/1.1", requests: JSON_GATEWAY, open: overHttp1 },
  { name: "JSON over HTTP/2", requests: JSON_GATEWAY, open: overHttp2 },
  { name: "/kv/ over HTTP/1.1", requests: KV_PATHS, open: overHttp1 },
  { name: "/kv/ over HTTP/2", requests: KV_PATHS, open: overHttp2 },
];

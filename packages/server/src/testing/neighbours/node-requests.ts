/** Turns a behaviour into the request of one call, for its front. It knows nothing of connections. */
import { gzipSync } from "node:zlib";
import { get, getPrefix, put, watchPrefix } from "@quorate/harness";
import {
  encodeUtf8,
  KVService,
  LeaseService,
  LockService,
  type Method,
  newRequestOp,
  newTxnRequest,
  type TxnRequest,
  WatchService,
} from "@quorate/proto";
import { type Behaviour, isGrpc, isWrite, MANY_MESSAGES } from "./behaviour.ts";

export type Field = readonly [name: string, value: string];

export type Request = {
  readonly verb: string;
  readonly path: string;
  readonly fields: readonly Field[];
  /** What is sent of the body, and the length of all of it. */
  readonly body: Uint8Array;
  readonly length: number;
  /** False if the client leaves its side of the stream open. */
  readonly ends: boolean;
};

/** The lease of the calls that renew or lock, and the lock for which they wait. */
export const LOAD_LEASE = 1n;
export const LOAD_LOCK = "load-lock";
export const EVENT_PREFIX = "events/";
/** Each write has its own key under this prefix, which shows later whether it was executed. */
export const WRITE_PREFIX = "written/";
export const STORED_FIELD: Field = ["x-bin", ",".repeat(3_800)];

const EXTRA_FIELDS: Record<Behaviour["headers"], readonly Field[]> = {
  plain: [],
  many: Array.from({ length: 300 }, (_, i) => [`x-${i}`, `value${i}`]),
  long: [["x-long", "h".repeat(12_000)]],
  stored: [STORED_FIELD, STORED_FIELD, STORED_FIELD, STORED_FIELD],
};
/** The tag of field 1000 with a length, which no request has. */
const UNKNOWN_TAG = [0xc2, 0x3e];

type Rpc = { readonly method: Method<unknown, unknown>; readonly message: unknown; readonly jsonPath: string };
type Content = Pick<Request, "verb" | "path" | "fields" | "body"> & { readonly isStream: boolean };

/** Returns the request for the call that would write `key`. Calls that write nothing share one request. */
export function requestsOf(behaviour: Behaviour): (key: string) => Request {
  const shared = isWrite(behaviour) ? undefined : requestOf(behaviour, "");
  return (key) => shared ?? requestOf(behaviour, key);
}

export function grpcMessage(message: Uint8Array, isGzip: boolean): Uint8Array {
  const framed = Buffer.concat([Buffer.alloc(5), isGzip ? gzipSync(message) : message]);
  framed.writeUint8(Number(isGzip));
  framed.writeUint32BE(framed.length - 5, 1);
  return framed;
}

function requestOf(behaviour: Behaviour, key: string): Request {
  const { front, request, headers } = behaviour;
  const contentOf = isGrpc(behaviour) ? grpcContent : front.startsWith("v3") ? jsonContent : kvContent;
  const { verb, path, fields, body, isStream } = contentOf(behaviour, key);
  const isWithheld = request === "none" || request === "partial";
  const length = isWithheld ? Math.max(1, body.length) : body.length;
  const sent = request === "none" ? 0 : length - Number(isWithheld);
  const ends = !isWithheld && !isStream;
  return { verb, path, fields: [...fields, ...EXTRA_FIELDS[headers]], body: body.subarray(0, sent), length, ends };
}

function grpcContent(behaviour: Behaviour, key: string): Content {
  const { method, message } = rpcOf(behaviour, key);
  const isGzip = behaviour.request === "gzip";
  const fields: Field[] = [["content-type", "application/grpc"]];
  if (isGzip) fields.push(["grpc-encoding", "gzip"]);
  const encoded = Buffer.concat([method.encodeRequest(message), unknownField(ignoredBytes(behaviour))]);
  const body = repeat(behaviour, grpcMessage(encoded, isGzip));
  return { verb: "POST", path: method.path, fields, body, isStream: method.isClientStreaming };
}

function jsonContent(behaviour: Behaviour, key: string): Content {
  const { message, jsonPath } = rpcOf(behaviour, key);
  const text = `${" ".repeat(ignoredBytes(behaviour))}${JSON.stringify(message, toProtoJson)}\n`;
  return { verb: "POST", path: jsonPath, fields: [], body: repeat(behaviour, Buffer.from(text)), isStream: false };
}

/** /kv/ has fewer methods, so each of the others becomes the most similar one. */
function kvContent({ method, data, padding }: Behaviour, key: string): Content {
  const paths: Record<Behaviour["method"], string> = {
    get: `${data}/0`,
    list: `${data}/?prefix`,
    "streamed list": `${data}/?prefix`,
    put: key,
    "put and list": key,
    "idle watch": "idle/?prefix&watch",
    "busy watch": `${EVENT_PREFIX}?prefix&watch`,
    "watch from the start": `${data}/?prefix&watch&initial`,
    lock: `${LOAD_LOCK}?watch`,
    renewal: "tiny/0",
  };
  const [verb, body] = key === "" ? ["GET", Buffer.alloc(0)] : ["PUT", Buffer.alloc(padding, "v")];
  return { verb, path: `/kv/${paths[method]}`, fields: [], body, isStream: false };
}

function rpcOf({ method, data, padding }: Behaviour, key: string): Rpc {
  const rpc = <Req, Res>(called: Method<Req, Res>, message: Req, path: string): Rpc =>
    ({ method: called, message, jsonPath: `/v3/${path}` }) as Rpc;
  switch (method) {
    case "get":
      return rpc(KVService.range, get(`${data}/0`), "kv/range");
    case "list":
      return rpc(KVService.range, getPrefix(`${data}/`), "kv/range");
    case "streamed list":
      return rpc(KVService.rangeStream, getPrefix(`${data}/`), "kv/range");
    case "put":
      return rpc(KVService.put, put(key, "v".repeat(padding)), "kv/put");
    case "put and list":
      return rpc(KVService.txn, putAndList(key, `${data}/`), "kv/txn");
    case "idle watch":
      return rpc(WatchService.watch, watchPrefix("idle/"), "watch");
    case "busy watch":
      return rpc(WatchService.watch, watchPrefix(EVENT_PREFIX), "watch");
    case "watch from the start":
      return rpc(WatchService.watch, watchPrefix(`${data}/`, { startRevision: 1 }), "watch");
    case "lock":
      return rpc(LockService.lock, { name: encodeUtf8(LOAD_LOCK), lease: LOAD_LEASE }, "lock/lock");
    case "renewal":
      return rpc(LeaseService.leaseKeepAlive, { ID: LOAD_LEASE }, "lease/keepalive");
  }
}

function putAndList(key: string, prefix: string): TxnRequest {
  const write = newRequestOp({ request: { kind: "requestPut", value: put(key, "") } });
  const read = newRequestOp({ request: { kind: "requestRange", value: getPrefix(prefix) } });
  return newTxnRequest({ success: [write, read] });
}

function ignoredBytes({ method, padding }: Behaviour): number {
  return method === "put" ? 0 : padding;
}

function unknownField(length: number): Uint8Array {
  if (length === 0) return Buffer.alloc(0);
  const varint = [0x80 | (length & 0x7f), 0x80 | ((length >> 7) & 0x7f), length >> 14];
  return Buffer.concat([Buffer.from([...UNKNOWN_TAG, ...varint]), Buffer.alloc(length)]);
}

function repeat({ request }: Behaviour, message: Uint8Array): Uint8Array {
  return request === "many messages" ? Buffer.alloc(message.length * MANY_MESSAGES, message) : message;
}

/** A replacer for `JSON.stringify` that writes bytes, IDs and oneofs as the gateway expects them. */
function toProtoJson(_: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (typeof value === "bigint") return `${value}`;
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value as Record<string, { kind?: string; value?: unknown } | undefined>);
  return Object.fromEntries(entries.map(([name, field]) => (field?.kind ? [field.kind, field.value] : [name, field])));
}

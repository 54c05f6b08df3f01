/**
 * Runs handlers on node:http: collects the body within limits of size and time, calls the handler, and sends the
 * response, gzipped if the handler and the client allow it.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { gzip } from "node:zlib";
import { ChunkQueue, type ConnectionBudget } from "@quorate/base";
import { NO_PACE, type Pace } from "@quorate/grpc";
import {
  badRequest,
  bodyTooLarge,
  type Handler,
  type HandlerResponse,
  MAX_BODY_BYTES,
  parseTarget,
  type RequestHead,
} from "./handler.ts";
import { HeldExchange } from "./node-held-exchange.ts";
import { admitRequest } from "./node-http1.ts";
import { serveInOrder } from "./node-pipeline.ts";
import type { StreamedPaths, StreamHandler, StreamListener } from "./streamed.ts";

/** The connection is closed if the body is still incomplete after this time. */
const BODY_TIMEOUT_MS = 10_000;
/** Smaller bodies are not compressed. */
const MIN_GZIP_BYTES = 1024;

/** After the response has ended, we discard up to this much request body. If more arrives, we close the connection. */
const MAX_UNREAD_BYTES = 1024 * 1024;
/** Streams may be idle for long. TCP keepalive detects clients that vanished without closing. */
const KEEP_ALIVE_PROBE_MS = 30_000;

/** The TLS properties of a port's connections. */
export type PortTraits = {
  readonly isSecure: boolean;
  /** The common name of a connection's certificate, if client certificate authentication is enabled. */
  readonly commonNameOf?: ((socket: Socket) => string | undefined) | undefined;
};

export type ServeOptions = PortTraits & {
  readonly bodyTimeoutMs: number | undefined;
  readonly streams?: StreamedPaths | undefined;
  /** The budget of the request's connection. */
  readonly budget?: ConnectionBudget | undefined;
  readonly pace?: Pace | undefined;
};

type Exchange = {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly memory: HeldExchange | undefined;
};

/** Serves a request after all earlier requests on its connection. It never throws, even if the client disconnects. */
export function serveHandler(
  handler: Handler,
  options: ServeOptions,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const serve = (): void => serveNow(handler, options, request, response);
  serveInOrder(request, response, paced(options.pace ?? NO_PACE, response, serve));
}

/** Postpones `work` if this turn has used up its time for clients. Thousands of sockets can be ready at once. */
function paced(pace: Pace, response: ServerResponse, work: () => void): () => void {
  const unlessClosed = (): void => {
    if (response.socket?.destroyed === false) work();
  };
  return () => (pace.isOverdue() ? pace.later(unlessClosed) : work());
}

function serveNow(
  handler: Handler,
  { bodyTimeoutMs = BODY_TIMEOUT_MS, streams, budget, pace = NO_PACE, ...traits }: ServeOptions,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  response.on("error", () => response.destroy());
  const memory = budget && new HeldExchange(budget, () => response.writableLength);
  if (memory !== undefined) response.once("close", () => memory.over());
  const send = (result: HandlerResponse): void => sendResponse({ request, response, memory }, result);
  const head = headOf(request, traits);
  if (head !== undefined && streams?.owns(head.path) === true)
    return serveStream(streams.serve, head, { request, response, memory }, pace);
  collectBody({ request, response, memory }, bodyTimeoutMs, (body) => {
    if (body === undefined) {
      response.shouldKeepAlive = false;
      return send(bodyTooLarge());
    }
    if (head === undefined) send(badRequest());
    else handler({ ...head, body }, send);
  });
}

/** A request without its body; undefined if its target is not a path. */
export function headOf(request: IncomingMessage, { isSecure, commonNameOf }: PortTraits): RequestHead | undefined {
  const target = parseTarget(request.url ?? "");
  if (target === undefined) return undefined;
  const header = (name: string): string | undefined => firstOf(request.headers[name]);
  const { method = "", headers, socket } = request;
  const commonName = commonNameOf === undefined ? {} : { commonName: () => commonNameOf(socket) };
  const remote = { address: socket.remoteAddress, port: socket.remotePort };
  return { ...target, ...commonName, method, header, host: headers.host ?? "", isSecure, remote };
}

/** Serves a request whose body or response is streamed. */
function serveStream(
  handler: StreamHandler,
  head: RequestHead,
  { request, response, memory }: Exchange,
  pace: Pace,
): void {
  request.socket.setKeepAlive(true, KEEP_ALIVE_PROBE_MS);
  let isPaused = false;
  const resumeUnlessPaused = (): unknown => isPaused || request.resume();
  let listener: StreamListener | undefined = handler(head, {
    head: (status, headers) => {
      for (const [name, value] of headers) response.setHeader(name, value);
      response.writeHead(status);
    },
    memory,
    write: (bytes) => {
      response.write(bytes, memory?.onSent);
      memory?.written();
    },
    end: () => void response.end(),
    abort: () => {
      // A body of HTTP/1.0 ends with its connection, so an orderly close would make it look complete. TLS has its own
      // message for an orderly close, and a unix socket cannot be reset.
      const needsReset = request.httpVersion === "1.0" && !head.isSecure && head.remote?.address !== undefined;
      if (needsReset) request.socket.resetAndDestroy();
      response.destroy();
    },
    queuedBytes: () => response.writableLength,
    pause: () => {
      isPaused = true;
      request.pause();
    },
    resume: () => {
      isPaused = false;
      request.resume();
    },
  });
  let unreadBytes = 0;
  request.on("error", () => request.destroy());
  request.on("data", (chunk: Uint8Array) => {
    if (pace.isOverdue()) {
      request.pause().unshift(chunk);
      return pace.later(resumeUnlessPaused);
    }
    if (!response.writableEnded) return listener?.data(chunk);
    unreadBytes += chunk.length;
    if (unreadBytes > MAX_UNREAD_BYTES) request.destroy();
  });
  request.on("end", () => listener?.end());
  response.on(
    "drain",
    paced(pace, response, () => listener?.drained()),
  );
  response.on("close", () => {
    listener?.over();
    // The request may stay open for longer, and must not keep the handler's memory.
    listener = undefined;
  });
}

/**
 * Buffers the request body and passes it to `done`, or passes undefined as soon as the body is too large. `done` is not
 * called if the body times out or the client disconnects.
 */
function collectBody(
  { request, memory }: Exchange,
  timeoutMs: number,
  done: (body: Uint8Array | undefined) => void,
): void {
  const chunks = new ChunkQueue();
  let isOver = false;
  const giveUp = setTimeout(() => request.destroy(), timeoutMs).unref();
  request.on("close", () => clearTimeout(giveUp));
  request.on("error", () => request.destroy());
  request.on("data", (chunk: Uint8Array) => {
    if (isOver) return;
    chunks.push(chunk);
    memory?.hold(chunks.byteLength);
    if (chunks.byteLength <= MAX_BODY_BYTES) return;
    isOver = true;
    chunks.clear();
    done(undefined);
  });
  request.on("end", () => {
    clearTimeout(giveUp);
    if (!isOver) done(chunks.takeAll());
  });
}

function sendResponse({ request, response, memory }: Exchange, result: HandlerResponse): void {
  encodeBody(result, firstOf(request.headers["accept-encoding"]), (body, isGzip) => {
    if (response.headersSent || response.destroyed) return;
    for (const [name, value] of result.headers) response.setHeader(name, value);
    if (isGzip) response.setHeader("Content-Encoding", "gzip");
    response.setHeader("Content-Length", body.length);
    response.writeHead(result.status);
    response.end(body);
    memory?.written();
  });
}

/** Encodes a response body. Compression runs off the event loop. */
export function encodeBody(
  { body, isCompressible }: HandlerResponse,
  acceptEncoding: string | undefined,
  done: (body: Uint8Array, isGzip: boolean) => void,
): void {
  const bytes = typeof body === "string" ? Buffer.from(body) : body;
  if (isCompressible !== true || bytes.length < MIN_GZIP_BYTES || !acceptsGzip(acceptEncoding)) {
    return done(bytes, false);
  }
  gzip(bytes, (error, packed) => (error === null ? done(packed, true) : done(bytes, false)));
}

function acceptsGzip(acceptEncoding: string | undefined): boolean {
  return (acceptEncoding ?? "").split(",").some((part) => /^\s*gzip\s*(;\s*q=(?!0(\.0*)?\s*$).*)?$/i.test(part));
}

function firstOf(value: string | string[] | undefined): string | undefined {
  return Array.isArray(value) ? value[0] : value;
}

/** Creates the peer port's listener for requests that rafthttp does not handle. Unknown paths get a 404. */
export function createPeerListener(
  handler: Handler,
  isSecure: boolean,
  streams?: StreamedPaths,
): (request: IncomingMessage, response: ServerResponse) => void {
  const options = { isSecure, bodyTimeoutMs: undefined, streams };
  return (request, response) => {
    if (admitRequest(request, response)) serveHandler(handler, options, request, response);
  };
}

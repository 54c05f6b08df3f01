/** Puts handlers on the client port, beside gRPC: one server for the connections that speak HTTP/1.1, one handler for HTTP/2. */
import { createServer, type IncomingMessage, type RequestListener, type Server, ServerResponse } from "node:http";
import type { TlsOptions } from "node:tls";
import { fail } from "@quorate/base";
import type { HttpHandler, HttpStreams, Metadata } from "@quorate/grpc";
import { type AcceptorOptions, guardHttp, type HandshakeOptions, handshakeOf } from "@quorate/tls";
import {
  badRequest,
  type Handler,
  type Header,
  parseTarget,
  type Respond,
  textLine,
  varyingByEncoding,
} from "./handler.ts";
import type { GrpcPeer } from "./listen/node-grpc-peer.ts";
import { encodeBody, headOf, type PortTraits, serveHandler } from "./node-exchange.ts";
import { admitRequest, normalizeRequest, refuseOnSocket } from "./node-http1.ts";
import { takeUpgrades } from "./node-upgrade.ts";
import { isWebSocket, serveWebSocket } from "./node-websocket.ts";
import type { StreamedPaths } from "./streamed.ts";

/** Beyond the bound the oldest that has asked nothing makes room. */
const MAX_CONNECTIONS = 10_000;
const MAX_HEADER_BYTES = 16 * 1024;
const HEADERS_TIMEOUT_MS = 10_000;
const KEEP_ALIVE_MS = 60_000;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** For a port that does not say how large a request may be. */
const DEFAULT_REQUEST_BYTES = 2 * 1024 * 1024;
/** A WebSocket message is held until it is complete. It may exceed the largest request in JSON, so that the gateway names the limit. */
const MESSAGE_GROWTH = 3;

const LIMITS = {
  maxHeaderSize: MAX_HEADER_BYTES,
  headersTimeout: HEADERS_TIMEOUT_MS,
  // Bodies have their own: that of a watch may go on for as long as its client likes.
  requestTimeout: 0,
  keepAliveTimeout: KEEP_ALIVE_MS,
};

/** What a port of handlers does besides; tests lower the bounds. */
export type HandlerBounds = Partial<Pick<AcceptorOptions, "maxConnections" | "plain" | "onRefused">> & {
  /** How long a body may take to arrive. */
  readonly bodyTimeoutMs?: number;
  /** What the handler leaves to others. */
  readonly streams?: StreamedPaths | undefined;
  readonly commonNameOf?: PortTraits["commonNameOf"];
  /** Of a request in the wire format. */
  readonly maxRequestBytes?: number;
};

/**
 * A server that does not listen: for the option `http1` of GrpcServer, which hands it connections that are up. `isSecure` says whether they
 * came over TLS.
 */
export function createHandlerServer(handler: Handler, isSecure: boolean, bounds: HandlerBounds = {}): Server {
  const server = newServer(handler, isSecure, bounds);
  guard(server, undefined, bounds);
  return server;
}

/** A server on a port of its own, such as those of `--listen-metrics-urls`; not listening yet. @param tls for https. */
export function createHandlerPort(
  handler: Handler,
  tls: TlsOptions | HandshakeOptions | undefined,
  bounds: HandlerBounds = {},
): Server {
  if (tls === undefined) return createHandlerServer(handler, false, bounds);
  const server = newServer(handler, true, bounds);
  guard(server, handshakeOf(tls, ["http/1.1"]), bounds);
  return server;
}

function guard(server: Server, secure: HandshakeOptions | undefined, bounds: HandlerBounds): void {
  const { maxConnections = MAX_CONNECTIONS, plain, onRefused } = bounds;
  const limits = { maxConnections, maxNewcomers: maxConnections, handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS };
  guardHttp(server, { ...limits, secure, plain, onRefused });
}

function newServer(handler: Handler, isSecure: boolean, bounds: HandlerBounds): Server {
  const { bodyTimeoutMs, streams, commonNameOf, maxRequestBytes = DEFAULT_REQUEST_BYTES } = bounds;
  const traits = { isSecure, commonNameOf };
  const varying = varyingByEncoding(handler);
  const maxMessageBytes = maxRequestBytes * MESSAGE_GROWTH;
  const upgraded = new WeakSet<IncomingMessage>();
  const listener: RequestListener = (request, response) => {
    if (upgraded.has(request) || !admitRequest(request, response)) return;
    serveHandler(varying, { ...traits, bodyTimeoutMs, streams }, request, response);
  };
  const server = createServer(LIMITS, listener);
  // Beyond a count Node drops headers silently, also an Origin or If-Match. Their size is the bound.
  server.maxHeadersCount = 0;
  server.on("connect", (_request, socket) => refuseOnSocket(socket, textLine(501, "CONNECT is not supported")));
  if (streams === undefined) return server;
  takeUpgrades(server, (upgrade) => {
    const { request } = upgrade;
    // A request that is not taken is parsed again, with the target that it came with.
    const { url } = request;
    const isValid = isWebSocket(request) && normalizeRequest(request) === undefined;
    const head = isValid ? headOf(request, traits) : undefined;
    request.url = url;
    if (head === undefined || !streams.mayUpgrade(head)) return false;
    // The acceptor keeps connections that send a request, and is only notified of requests.
    upgraded.add(request);
    server.emit("request", request, new ServerResponse(request));
    serveWebSocket((answer) => streams.serve({ ...head, isWebSocket: true }, answer), upgrade, maxMessageBytes);
    return true;
  });
  return server;
}

/** Handlers over HTTP/2, for the option `http` of GrpcServer. */
export function createHttpHandler(handler: Handler, isSecure: boolean): HttpHandler {
  const varying = varyingByEncoding(handler);
  return (request, respond) => {
    const { method, authority, body } = request;
    const header = headerReader(request.headers);
    const answer: Respond = (response) => {
      encodeBody(response, header("accept-encoding"), (bytes, isGzip) => {
        const fields = http2Fields(response.headers);
        if (isGzip) fields.push(["content-encoding", "gzip"]);
        respond({ status: response.status, headers: fields, body: bytes });
      });
    };
    const target = parseTarget(request.path);
    if (target === undefined) return answer(badRequest());
    varying({ method, ...target, header, host: authority || (header("host") ?? ""), isSecure, body }, answer);
  };
}

/** The same for what takes and gives bodies in pieces, for the option `httpStreams`. */
export function createHttpStreams({ owns, serve }: StreamedPaths, isSecure: boolean): HttpStreams {
  return {
    owns: (path) => owns(parseTarget(path)?.path ?? ""),
    serve: (request, answer) => {
      const { method, authority } = request;
      const target = parseTarget(request.path) ?? fail("owns saw the path before");
      const header = headerReader(request.headers);
      const commonName = (): string | undefined => (request.peer as GrpcPeer).commonName;
      const head = { ...target, method, header, host: authority || (header("host") ?? ""), isSecure, commonName };
      if (header("expect")?.toLowerCase() === "100-continue") answer.head(100, []);
      return serve(head, { ...answer, head: (status, fields) => answer.head(status, http2Fields(fields)) });
    },
  };
}

/** Lines of one name are one list (RFC 9110 section 5.3). */
function headerReader({ fields }: Metadata): (name: string) => string | undefined {
  return (name) => {
    const values = fields.filter((field) => field.name === name).map(({ value }) => value);
    return values.length === 0 ? undefined : values.join(", ");
  };
}

/** With the Date that node:http adds to a response of HTTP/1.1. */
function http2Fields(headers: readonly Header[]): Header[] {
  return [...headers.map(([name, value]): Header => [name.toLowerCase(), value]), ["date", new Date().toUTCString()]];
}

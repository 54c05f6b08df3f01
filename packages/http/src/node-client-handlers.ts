/** Serves handlers on the client port beside gRPC: a server for HTTP/1.1 connections, and a handler for HTTP/2. */
import { createServer, type IncomingMessage, type RequestListener, type Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { TlsOptions } from "node:tls";
import { type ConnectionBudget, fail } from "@quorate/base";
import type { HttpHandler, HttpStreams, Metadata, Pace } from "@quorate/grpc";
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
import { holdRequest } from "./node-held-exchange.ts";
import { admitRequest, normalizeRequest, refuseOnSocket } from "./node-http1.ts";
import { handleUpgrades } from "./node-upgrade.ts";
import { isWebSocket, serveWebSocket } from "./node-websocket.ts";
import type { StreamedPaths } from "./streamed.ts";

/** The default limit on connections. Above it, the oldest connection that has sent no request is closed. */
const MAX_CONNECTIONS = 10_000;
const MAX_HEADER_BYTES = 16 * 1024;
const HEADERS_TIMEOUT_MS = 10_000;
const KEEP_ALIVE_MS = 60_000;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** The request size limit if the options have no `maxRequestBytes`. */
const DEFAULT_REQUEST_BYTES = 2 * 1024 * 1024;
/**
 * The size limit of a WebSocket message, as a multiple of the request limit. Messages need a limit because they are
 * buffered whole. The limit is higher than the largest valid JSON request. A slightly oversized request therefore
 * reaches the gateway, which responds with a proper error.
 */
const MESSAGE_GROWTH = 3;

const LIMITS = {
  maxHeaderSize: MAX_HEADER_BYTES,
  headersTimeout: HEADERS_TIMEOUT_MS,
  // Request bodies have their own timeouts, because the body of a watch may stay open indefinitely.
  requestTimeout: 0,
  keepAliveTimeout: KEEP_ALIVE_MS,
};

/** Options of an HTTP port. Tests lower the limits. */
export type HandlerOptions = Partial<Pick<AcceptorOptions, "maxConnections" | "plain" | "onRefused" | "objection">> & {
  /** How long a body may take to arrive. */
  readonly bodyTimeoutMs?: number;
  /** The streaming endpoints, which bypass the handler. */
  readonly streams?: StreamedPaths | undefined;
  /** Returns the budget of a connection that `objection` has seen, here or in a `GrpcServer`. */
  readonly budgetOf?: ((socket: Socket) => ConnectionBudget | undefined) | undefined;
  readonly pace?: Pace;
  readonly commonNameOf?: PortTraits["commonNameOf"];
  /** The size limit of a request in the wire format. */
  readonly maxRequestBytes?: number;
};

/** Creates the server for GrpcServer's `http1` option. It does not listen, but gets connections from GrpcServer. */
export function createHandlerServer(handler: Handler, isSecure: boolean, options: HandlerOptions = {}): Server {
  const server = newServer(handler, isSecure, options);
  guard(server, undefined, options);
  return server;
}

/** A server for a separate port, such as those of `--listen-metrics-urls`. It is not listening yet. */
export function createHandlerPort(
  handler: Handler,
  tls: TlsOptions | HandshakeOptions | undefined,
  options: HandlerOptions = {},
): Server {
  if (tls === undefined) return createHandlerServer(handler, false, options);
  const server = newServer(handler, true, options);
  guard(server, handshakeOf(tls, ["http/1.1"]), options);
  return server;
}

function guard(server: Server, secure: HandshakeOptions | undefined, options: HandlerOptions): void {
  const { maxConnections = MAX_CONNECTIONS, plain, onRefused, objection } = options;
  const limits = { maxConnections, maxNewcomers: maxConnections, handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS };
  guardHttp(server, { ...limits, secure, plain, onRefused, objection });
}

function newServer(handler: Handler, isSecure: boolean, options: HandlerOptions): Server {
  const { bodyTimeoutMs, streams, commonNameOf, budgetOf, pace, maxRequestBytes = DEFAULT_REQUEST_BYTES } = options;
  const traits = { isSecure, commonNameOf };
  const varying = varyingByEncoding(handler);
  const maxMessageBytes = maxRequestBytes * MESSAGE_GROWTH;
  const upgraded = new WeakSet<IncomingMessage>();
  const listener: RequestListener = (request, response) => {
    if (upgraded.has(request) || !admitRequest(request, response)) return;
    const budget = budgetOf?.(request.socket);
    if (budget === undefined || holdRequest(budget, request, response))
      serveHandler(varying, { ...traits, bodyTimeoutMs, streams, budget, pace }, request, response);
  };
  const server = createServer(LIMITS, listener);
  // Node silently drops headers beyond its count limit, even Origin or If-Match. So we limit only their total size.
  server.maxHeadersCount = 0;
  server.on("connect", (_request, socket) => refuseOnSocket(socket, textLine(501, "CONNECT is not supported")));
  if (streams === undefined) return server;
  handleUpgrades(server, (upgrade) => {
    const { request } = upgrade;
    // `normalizeRequest` rewrites the URL. Keep the original, because a request that is not upgraded is parsed again.
    const { url } = request;
    const isValid = isWebSocket(request) && normalizeRequest(request) === undefined;
    const head = isValid ? headOf(request, traits) : undefined;
    request.url = url;
    if (head === undefined || !streams.mayUpgrade(head)) return false;
    // At the connection limit, the server closes connections that have had no "request" event. An upgrade causes no
    // such event, so emit one to protect this connection. Our request listener ignores the requests in `upgraded`.
    upgraded.add(request);
    server.emit("request", request, new ServerResponse(request));
    const bounds = { maxMessageBytes, budget: budgetOf?.(request.socket) };
    serveWebSocket((stream) => streams.serve({ ...head, isWebSocket: true }, stream), upgrade, bounds);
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
    const send: Respond = (response) => {
      encodeBody(response, header("accept-encoding"), (bytes, isGzip) => {
        const fields = http2Fields(response.headers);
        if (isGzip) fields.push(["content-encoding", "gzip"]);
        respond({ status: response.status, headers: fields, body: bytes });
      });
    };
    const target = parseTarget(request.path);
    if (target === undefined) return send(badRequest());
    varying({ method, ...target, header, host: authority || (header("host") ?? ""), isSecure, body }, send);
  };
}

/** Streaming handlers over HTTP/2, for the `httpStreams` option of GrpcServer. */
export function createHttpStreams({ owns, serve }: StreamedPaths, isSecure: boolean): HttpStreams {
  return {
    owns: (path) => owns(parseTarget(path)?.path ?? ""),
    serve: (request, stream) => {
      const { method, authority } = request;
      const target = parseTarget(request.path) ?? fail("owns saw the path before");
      const header = headerReader(request.headers);
      const remote = request.peer as GrpcPeer;
      const commonName = (): string | undefined => remote.commonName;
      const head = {
        ...target,
        method,
        header,
        host: authority || (header("host") ?? ""),
        isSecure,
        commonName,
        remote,
      };
      if (header("expect")?.toLowerCase() === "100-continue") stream.head(100, []);
      return serve(head, { ...stream, head: (status, fields) => stream.head(status, http2Fields(fields)) });
    },
  };
}

/** Returns a header lookup that joins fields of the same name with commas (RFC 9110 section 5.3). */
function headerReader({ fields }: Metadata): (name: string) => string | undefined {
  return (name) => {
    const values = fields.filter((field) => field.name === name).map(({ value }) => value);
    return values.length === 0 ? undefined : values.join(", ");
  };
}

/** Lower-cases the header names for HTTP/2, and adds the Date header, as node:http does for HTTP/1.1. */
function http2Fields(headers: readonly Header[]): Header[] {
  return [...headers.map(([name, value]): Header => [name.toLowerCase(), value]), ["date", new Date().toUTCString()]];
}

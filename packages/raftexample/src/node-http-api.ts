/**
 * Serves the key-value API over HTTP (step 1 of the write path). It owns the sockets, enforces the limits on requests,
 * and passes complete requests to api.ts.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { ChunkQueue, type Logger, messageOf, type TracePoints } from "@quorate/base";
import { type ApiResponse, handleRequest, MAX_BODY_BYTES, type Service, textResponse } from "./api.ts";

const MAX_CONNECTIONS = 10_000;
const HEADERS_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 30_000;
const KEEP_ALIVE_MS = 60_000;

export type HttpApiDeps = {
  readonly service: Service;
  readonly memberId: bigint;
  readonly trace: TracePoints;
  readonly logger: Logger;
};

/** Creates the HTTP server. The caller starts listening. */
export function createHttpApi(deps: HttpApiDeps): Server {
  const server = createServer((request, response) => {
    serveHTTP(deps, request, response);
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.headersTimeout = HEADERS_TIMEOUT_MS;
  server.requestTimeout = REQUEST_TIMEOUT_MS;
  server.keepAliveTimeout = KEEP_ALIVE_MS;
  return server;
}

/** Reads the body, handles the request and writes the response. ServeHTTP in etcd's example. */
function serveHTTP(deps: HttpApiDeps, request: IncomingMessage, response: ServerResponse): void {
  const method = request.method ?? "";
  if (deps.trace.active && method === "PUT")
    deps.trace.emit("httpapi.serveHTTP", deps.memberId, { note: request.url ?? "" });
  collectBody(request, (body) => {
    if (body === undefined) {
      response.shouldKeepAlive = false;
      writeResponse(response, textResponse(413, `the body is larger than ${MAX_BODY_BYTES} bytes`));
      return;
    }
    handleRequest(deps.service, method, request.url ?? "/", body).then(
      (result) => writeResponse(response, result),
      (error: unknown) => {
        deps.logger.error(`${method} ${request.url} failed: ${messageOf(error)}`);
        writeResponse(response, textResponse(500, "internal error"));
      },
    );
  });
}

/** Calls `done` with the body, or with undefined once it exceeds the limit. Never calls it if the client aborts. */
function collectBody(request: IncomingMessage, done: (body: Uint8Array | undefined) => void): void {
  const chunks = new ChunkQueue();
  let over = false;
  request.on("error", () => request.destroy());
  request.on("data", (chunk: Uint8Array) => {
    if (over) return;
    chunks.push(chunk);
    if (chunks.byteLength > MAX_BODY_BYTES) {
      over = true;
      chunks.clear();
      done(undefined);
    }
  });
  request.on("end", () => {
    if (!over) done(chunks.takeAll());
  });
}

function writeResponse(response: ServerResponse, { status, headers, body }: ApiResponse): void {
  response.on("error", () => response.destroy());
  if (body === undefined) {
    response.writeHead(status, headers);
    response.end();
    return;
  }
  const bytes = typeof body === "string" ? Buffer.from(body) : body;
  response.writeHead(status, { ...headers, "Content-Length": bytes.length });
  response.end(bytes);
}

/** Applies the checks of `http1-head.ts` to node:http requests, and sends the error responses for refused requests. */
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import type { HandlerResponse } from "./handler.ts";
import { checkHead } from "./http1-head.ts";

/** Validates a request, and splits an absolute URL into path and Host. Returns an error response if it is invalid. */
export function normalizeRequest(request: IncomingMessage): HandlerResponse | undefined {
  const { url: target = "", httpVersion: version, rawHeaders, headers } = request;
  const hosts = rawHeaders.filter((_, i) => i % 2 === 1 && rawHeaders[i - 1]?.toLowerCase() === "host");
  const checked = checkHead({ target, version, hosts, transferEncoding: headers["transfer-encoding"] });
  if (checked.kind === "invalid") return checked.response;
  request.url = checked.target;
  headers.host = checked.host;
  return undefined;
}

/** Returns false if the request is invalid. The error has then been sent, and the connection closes. */
export function admitRequest(request: IncomingMessage, response: ServerResponse): boolean {
  const refusal = normalizeRequest(request);
  if (refusal === undefined) return true;
  response.writeHead(refusal.status, closingHeaders(refusal)).end(refusal.body);
  return false;
}

/** Writes an error response directly to a socket that node:http no longer manages, and closes the socket. */
export function refuseOnSocket(socket: Duplex, refusal: HandlerResponse): void {
  const { status, body } = refusal;
  const fields = Object.entries(closingHeaders(refusal)).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.on("error", () => socket.destroy());
  socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${fields.join("")}\r\n`);
  socket.end(body, () => socket.destroy());
}

function closingHeaders({ headers, body }: HandlerResponse): Record<string, string> {
  return { ...Object.fromEntries(headers), "Content-Length": String(Buffer.byteLength(body)), Connection: "close" };
}

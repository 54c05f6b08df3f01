/**
 * Handles Upgrade requests. If a server has an "upgrade" listener, node:http gives that listener the connection of
 * every request that offers an upgrade. We accept only WebSocket upgrades, and only on paths that support them. Any
 * other request goes back to node:http and is served normally. Clients that offer h2c rely on that.
 */
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** An Upgrade request and its socket, which node:http has released. `early` holds the bytes after the request. */
export type Upgraded = { readonly request: IncomingMessage; readonly socket: Socket; readonly early: Uint8Array };

/** Headers that offer the upgrade. */
const OFFERS: ReadonlySet<string> = new Set(["upgrade", "connection", "http2-settings"]);
/** How long a pipelined upgrade waits for earlier responses. The timeouts of node:http no longer apply to it. */
const PIPELINE_TIMEOUT_MS = 10_000;

/**
 * Handles the Upgrade requests of `server`. Call this before `guardHttp`, which replaces the server's "connection"
 * listeners. This function needs the original listeners to serve the connections that are not upgraded.
 * @param take takes over the connection, or returns false to have the request served without an upgrade.
 */
export function handleUpgrades(server: Server, take: (upgraded: Upgraded) => boolean): void {
  const serve = server.listeners("connection");
  const unfinished = lastResponses(server);
  // node:http reads the body of an Upgrade request itself, so the request could not be handed back to it.
  Object.assign(server, { shouldUpgradeCallback: (request: IncomingMessage) => !hasBody(request) });
  server.on("upgrade", (request: IncomingMessage, socket: Socket, early: Buffer) => {
    afterResponse(unfinished.get(socket), socket, () => {
      if (take({ request, socket, early })) return;
      socket.pause();
      socket.unshift(Buffer.concat([withoutOffer(request), early]));
      for (const listener of serve) listener.call(server, socket);
      socket.resume();
    });
  });
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
}

/** Tracks the latest response of each connection, for as long as that response is unfinished. */
function lastResponses(server: Server): WeakMap<Socket, ServerResponse> {
  const responses = new WeakMap<Socket, ServerResponse>();
  server.prependListener("request", ({ socket }: IncomingMessage, response: ServerResponse) => {
    responses.set(socket, response);
    response.once("close", () => {
      if (responses.get(socket) === response) responses.delete(socket);
    });
  });
  return responses;
}

/** Calls `proceed` after `earlier` is sent, because responses must keep their order (RFC 9112 section 9.3.2). */
function afterResponse(earlier: ServerResponse | undefined, socket: Socket, proceed: () => void): void {
  if (earlier === undefined) return proceed();
  const giveUp = (): void => void socket.destroy();
  const timer = setTimeout(giveUp, PIPELINE_TIMEOUT_MS).unref();
  socket.on("error", giveUp);
  earlier.once("close", () => {
    clearTimeout(timer);
    if (!socket.writable) return;
    // Clear the idle timeout that node:http set after the earlier response.
    socket.off("error", giveUp).setTimeout(0);
    proceed();
  });
}

/** The original request head without the upgrade headers. */
function withoutOffer({ method, url, httpVersion, rawHeaders, headers }: IncomingMessage): Buffer {
  const lines = [`${method} ${url} HTTP/${httpVersion}`];
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? "";
    if (!OFFERS.has(name.toLowerCase())) lines.push(`${name}: ${rawHeaders[i + 1]}`);
  }
  if (/\bclose\b/i.test(headers.connection ?? "")) lines.push("Connection: close");
  return Buffer.from(`${lines.join("\r\n")}\r\n\r\n`, "latin1");
}

/** Passes connections on, between two network namespaces that share a Unix socket. */
import { connect, createServer, type NetConnectOpts, type Server } from "node:net";
import { pipeline } from "node:stream";

export function relayTo(target: NetConnectOpts): Server {
  // A failure destroys both sockets, and their users see that.
  return createServer((socket) => pipeline(socket, connect(target), socket, () => {}));
}

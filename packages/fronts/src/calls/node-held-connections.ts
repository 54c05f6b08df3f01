/** Counts the connections of client ports, and their unread responses, in the budget of their addresses. */
import type { Socket } from "node:net";
import type { ClientMemory, Holding } from "@quorate/api";
import type { GrpcServerOptions } from "@quorate/grpc";
import { originOf } from "./origin.ts";

const REFUSAL = "this address holds too much memory here";

/**
 * The open connections of this process, by their two ends. A TLS socket has the same ends as the socket that it wraps,
 * and a port that serves both schemes passes a socket from one server to another.
 */
const holdings = new Map<string | Socket, Holding>();

/** Returns the options that a server needs for that. */
export function heldConnections(
  memory: ClientMemory,
  isSecure: boolean,
): Pick<GrpcServerOptions, "objection" | "budgetOf"> {
  const otherBytes = memory.costs.socket[isSecure ? "tls" : "plain"];
  return {
    objection(socket) {
      const key = keyOf(socket);
      if (holdings.has(key) || socket.destroyed) return undefined;
      const { address } = originOf("grpc", { address: socket.remoteAddress });
      const holding = memory.open({ user: "", address }, "connections", 0, otherBytes);
      if (holding === undefined) return REFUSAL;
      holdings.set(key, holding);
      socket.once("close", () => {
        holdings.delete(key);
        holding.release();
      });
      return undefined;
    },
    budgetOf(socket) {
      const holding = holdings.get(keyOf(socket));
      if (holding === undefined) return undefined;
      return {
        admitsMore: (unreadBytes) => holding.admitsResponse(unreadBytes),
        onceRead: (wake) => holding.onceRead(wake),
        addUnread: (bytes) => holding.add("events", 0, 0, bytes),
      };
    },
  };
}

/** The ends of a Unix socket have no names. */
function keyOf(socket: Socket): string | Socket {
  const { remoteAddress, remotePort, localAddress, localPort } = socket;
  return remotePort === undefined ? socket : `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}

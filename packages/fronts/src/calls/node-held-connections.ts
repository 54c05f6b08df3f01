/** Counts the connections of client ports in the budget of their addresses, and gives each one its account. */
import type { Socket } from "node:net";
import type { ClientMemory } from "@quorate/api";
import type { ConnectionBudget } from "@quorate/base";
import type { GrpcServerOptions } from "@quorate/grpc";
import { originOf } from "./origin.ts";

const REFUSAL = "this address holds too much memory here";

/**
 * The open connections of this process, by their two ends. A TLS socket has the same ends as the socket that it wraps,
 * and a port that serves both schemes passes a socket from one server to another.
 */
const accounts = new Map<string | Socket, ConnectionBudget>();
const keys = new WeakMap<Socket, string | Socket>();

/** Returns the options that a server needs for that. */
export function heldConnections(
  memory: ClientMemory,
  isSecure: boolean,
): Pick<GrpcServerOptions, "objection" | "budgetOf"> {
  return {
    objection(socket) {
      const key = keyOf(socket);
      if (accounts.has(key) || socket.destroyed) return undefined;
      const { address } = originOf("grpc", { address: socket.remoteAddress });
      // After an orderly close, the kernel would keep what the client has not read. A Unix socket cannot be reset.
      const close = (): unknown => (key === socket || socket.destroyed ? socket.destroy() : socket.resetAndDestroy());
      const account = memory.connect(address, isSecure ? "tls" : "plain", close);
      if (account === undefined) return REFUSAL;
      accounts.set(key, account);
      socket.once("close", () => {
        accounts.delete(key);
        account.release();
      });
      return undefined;
    },
    budgetOf: (socket) => accounts.get(keyOf(socket)),
  };
}

/** The ends of a Unix socket have no names. */
function keyOf(socket: Socket): string | Socket {
  const known = keys.get(socket);
  if (known !== undefined) return known;
  const { remoteAddress, remotePort, localAddress, localPort } = socket;
  const key = remotePort === undefined ? socket : `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
  keys.set(socket, key);
  return key;
}

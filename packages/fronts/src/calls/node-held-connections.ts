/** Counts the connections of client ports in the budget of their addresses. */
import type { Socket } from "node:net";
import type { ClientMemory } from "@quorate/api";
import { originOf } from "./origin.ts";

const REFUSAL = "this address holds too much memory here";

/** A port that serves both schemes passes a socket from its TLS server to its plain server. */
const counted = new WeakSet<Socket>();

/** Returns the function for a server's option `objection`. */
export function heldConnections(memory: ClientMemory, isSecure: boolean): (socket: Socket) => string | undefined {
  const otherBytes = memory.costs.socket[isSecure ? "tls" : "plain"];
  return (socket) => {
    if (counted.has(socket) || socket.destroyed) return undefined;
    const { address } = originOf("grpc", { address: socket.remoteAddress });
    const holding = memory.open({ user: "", address }, "connections", 0, otherBytes);
    if (holding === undefined) return REFUSAL;
    counted.add(socket);
    socket.once("close", () => holding.release());
    return undefined;
  };
}

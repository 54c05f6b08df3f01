/** Opens a TCP connection to an endpoint, with a timeout. */
import { connect, type ServerOpts, type Socket } from "node:net";
import { lookup } from "@quorate/tls";
import type { Endpoint } from "./endpoint-list.ts";

/** A host that is down never responds; a live one needs a fraction of this. */
const TIMEOUT_MS = 5_000;
/** Detects a peer that disappeared without closing the connection. Go's default. */
const KEEP_ALIVE_MS = 15_000;

/** For both sides of the gateway. A half-closed connection keeps forwarding in the other direction. */
export const SOCKET_OPTIONS: ServerOpts = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_MS,
};

/** Local errors, which say nothing about the endpoint: out of file descriptors, memory or ports. */
const LOCAL_ERRORS = ["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM", "EADDRNOTAVAIL"];

export type DialResult =
  | { readonly kind: "connected"; readonly socket: Socket }
  | { readonly kind: "failed"; readonly error: Error; readonly isLocalError: boolean };

/** Connects. Returns a function that cancels the attempt; `done` is not called then. */
export function dial({ host, port }: Endpoint, done: (result: DialResult) => void): () => void {
  const socket = connect({ host, port, lookup, ...SOCKET_OPTIONS });
  let isSettled = false;
  const settle = (): boolean => {
    clearTimeout(timer);
    const isFirst = !isSettled;
    isSettled = true;
    return isFirst;
  };
  const timer = setTimeout(() => socket.destroy(new Error(`no response within ${TIMEOUT_MS} ms`)), TIMEOUT_MS);
  socket.once("connect", () => {
    if (settle()) done({ kind: "connected", socket });
  });
  // This listener stays: the socket's new owner handles "close" only.
  socket.on("error", (error: NodeJS.ErrnoException) => {
    const isLocalError = LOCAL_ERRORS.includes(error.code ?? "");
    if (settle()) done({ kind: "failed", error: firstOf(error), isLocalError });
  });
  return () => {
    settle();
    socket.destroy();
  };
}

/** A host with several addresses fails with an AggregateError, which has no message. */
function firstOf(error: Error): Error {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : undefined;
  return first instanceof Error ? first : error;
}

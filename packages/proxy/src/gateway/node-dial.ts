/** Opens a TCP connection to an endpoint, with a timeout. */
import { connect, type ServerOpts, type Socket } from "node:net";
import { lookup } from "@quorate/tls";
import type { Endpoint } from "./endpoint-list.ts";

/** The connect timeout. A host that is down never responds, and a live host needs only a fraction of this time. */
const TIMEOUT_MS = 5_000;
/** TCP keepalive detects a peer that has disappeared without closing the connection. The delay is Go's default. */
const KEEP_ALIVE_MS = 15_000;

/** The options for sockets to both clients and members. A half-closed connection still forwards the other direction. */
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
  // Keep this listener after the connection is made. The socket's new owner listens only for "close", and an "error"
  // event without a listener would crash the process.
  socket.on("error", (error: NodeJS.ErrnoException) => {
    const isLocalError = LOCAL_ERRORS.includes(error.code ?? "");
    if (settle()) done({ kind: "failed", error: firstOf(error), isLocalError });
  });
  return () => {
    settle();
    socket.destroy();
  };
}

/**
 * If all addresses of a host fail, Node reports an AggregateError, which has no message. This returns the first of the
 * underlying errors instead.
 */
function firstOf(error: Error): Error {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : undefined;
  return first instanceof Error ? first : error;
}

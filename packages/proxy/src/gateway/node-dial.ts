/** A TCP connection to an endpoint, or the reason why there is none. */
import { connect, type ServerOpts, type Socket } from "node:net";
import { lookup } from "@quorate/tls";
import type { Endpoint } from "./endpoint-list.ts";

/** A host that is gone answers nothing at all; one that is there takes a fraction of this. */
const TIMEOUT_MS = 5_000;
/** How soon a connection whose other end is gone without a word is noticed; Go's. */
const KEEP_ALIVE_MS = 15_000;

/** For both sides of the gateway: what one end has said is passed on while the other one still speaks. */
export const SOCKET_OPTIONS: ServerOpts = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_MS,
};

/** Failures of this process and its machine, which say nothing of the endpoint: no descriptors, no memory, no free port. */
const OWN_FAULTS = ["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM", "EADDRNOTAVAIL"];

export type Dialled =
  | { readonly kind: "connected"; readonly socket: Socket }
  | { readonly kind: "failed"; readonly error: Error; readonly isOwnFault: boolean };

/** Connects. @returns gives up: `done` is not called then. */
export function dial({ host, port }: Endpoint, done: (dialled: Dialled) => void): () => void {
  const socket = connect({ host, port, lookup, ...SOCKET_OPTIONS });
  let isSettled = false;
  const settle = (): boolean => {
    clearTimeout(timer);
    const isFirst = !isSettled;
    isSettled = true;
    return isFirst;
  };
  const timer = setTimeout(() => socket.destroy(new Error(`no answer within ${TIMEOUT_MS} ms`)), TIMEOUT_MS);
  socket.once("connect", () => {
    if (settle()) done({ kind: "connected", socket });
  });
  // It stays: whoever gets the socket hears of its end by "close".
  socket.on("error", (error: NodeJS.ErrnoException) => {
    const isOwnFault = OWN_FAULTS.includes(error.code ?? "");
    if (settle()) done({ kind: "failed", error: firstOf(error), isOwnFault });
  });
  return () => {
    settle();
    socket.destroy();
  };
}

/** A host with several addresses fails with one error for all, which has no text. */
function firstOf(error: Error): Error {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : undefined;
  return first instanceof Error ? first : error;
}

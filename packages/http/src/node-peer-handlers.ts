/** Puts handlers on the peer port, behind rafthttp: to be called for every request that the transport left alone. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Handler } from "./handler.ts";
import { serveHandler } from "./node-exchange.ts";
import { admitRequest } from "./node-http1.ts";

/** Answers whatever comes, if only with 404. */
export function createPeerListener(
  handler: Handler,
  isSecure: boolean,
): (request: IncomingMessage, response: ServerResponse) => void {
  const options = { isSecure, bodyTimeoutMs: undefined };
  return (request, response) => {
    if (admitRequest(request, response)) serveHandler(handler, options, request, response);
  };
}

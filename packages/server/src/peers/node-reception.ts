/** Adds this member's ID to the responses of its peer port, and refuses requests that are meant for another member. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { MISDIRECTED, receptionOf } from "@quorate/control";

/** Refuses a request that is meant for another member, and returns true. Otherwise only adds response headers. */
export function refuseMisdirected(ownId: bigint, request: IncomingMessage, response: ServerResponse): boolean {
  const { headers, isServed } = receptionOf(ownId, request.url ?? "", request.headers);
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  if (isServed) return false;
  response.on("error", () => response.destroy());
  response.writeHead(MISDIRECTED, { "Content-Type": "text/plain; charset=utf-8" });
  response.end("this request is for another member\n");
  return true;
}

/** Names this member in the responses of its peer port, and refuses requests that are meant for another. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { MISDIRECTED, receptionOf } from "@quorate/control";

/** Returns true if it has responded. Otherwise it has only added headers. */
export function refuseMisdirected(ownId: bigint, request: IncomingMessage, response: ServerResponse): boolean {
  const { headers, isServed } = receptionOf(ownId, request.url ?? "", request.headers);
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  if (isServed) return false;
  response.on("error", () => response.destroy());
  response.writeHead(MISDIRECTED, { "Content-Type": "text/plain; charset=utf-8" });
  response.end("this request is for another member\n");
  return true;
}

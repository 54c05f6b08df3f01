/** Describes where a call came from. Headers such as X-Forwarded-For are ignored, since any client can send them. */
import type { Origin } from "@quorate/api";
import type { RequestHead } from "@quorate/http";

/** A socket that listens on IPv6 and IPv4 reports IPv4 addresses with this prefix. */
const MAPPED = "::ffff:";

export function originOf(front: Origin["front"], { address = "", port = 0 }: RequestHead["remote"] = {}): Origin {
  const isMapped = address.startsWith(MAPPED) && address.includes(".");
  return { front, address: isMapped ? address.slice(MAPPED.length) : address, port };
}

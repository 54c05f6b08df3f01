/** The request that a WebSocket stands for. Browsers cannot set headers on the handshake, so the token has two other places. */
import type { RequestHead } from "./handler.ts";

/** A client offers this subprotocol, followed by its token. */
export const TOKEN_PROTOCOL = "Bearer";

const PROTOCOL_TOKEN = /^Bearer\s*,\s*([^\s,]+)$/;
const COOKIE_TOKEN = /(?:^|;) *token="?([^;\s"]+)/;

/** @param takesCookie false for foreign pages: the browser attaches the cookie whichever page opens the WebSocket. */
export function asPost(head: RequestHead, takesCookie: boolean): RequestHead {
  const cookies = takesCookie ? head.header("cookie") : undefined;
  const [, token] =
    PROTOCOL_TOKEN.exec(head.header("sec-websocket-protocol") ?? "") ?? COOKIE_TOKEN.exec(cookies ?? "") ?? [];
  const header = (name: string): string | undefined =>
    name === "authorization" && token !== undefined ? `Bearer ${token}` : head.header(name);
  return { ...head, method: "POST", header };
}

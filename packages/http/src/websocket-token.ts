/**
 * Turns a WebSocket handshake into the POST that it stands for. Browsers cannot set headers on a handshake, so the
 * token may also come in a subprotocol or a cookie.
 */
import type { RequestHead } from "./handler.ts";

/** A client offers this subprotocol, followed by its token. */
export const TOKEN_PROTOCOL = "Bearer";

const PROTOCOL_TOKEN = /^Bearer\s*,\s*([^\s,]+)$/;
const COOKIE_TOKEN = /(?:^|;) *token="?([^;\s"]+)/;

/**
 * Returns the head of the equivalent POST, with the token in its Authorization header.
 * @param acceptsCookie must be false for untrusted origins, because the browser attaches the cookie for any page.
 */
export function asPost(head: RequestHead, acceptsCookie: boolean): RequestHead {
  const cookies = acceptsCookie ? head.header("cookie") : undefined;
  const [, token] =
    PROTOCOL_TOKEN.exec(head.header("sec-websocket-protocol") ?? "") ?? COOKIE_TOKEN.exec(cookies ?? "") ?? [];
  const header = (name: string): string | undefined =>
    name === "authorization" && token !== undefined ? `Bearer ${token}` : head.header(name);
  return { ...head, method: "POST", header };
}

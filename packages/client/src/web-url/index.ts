/**
 * Replaces the URL parser of `base` in the bundle for browsers, which is then smaller. That parser follows Go's rules
 * and knows unix sockets, while `fetch` can use only the HTTP URLs that the runtime's own parser accepts.
 */
import type { parseMemberUrl as parseAsGo } from "@quorate/base";

export const parseMemberUrl: typeof parseAsGo = (text) => {
  const [, scheme = "", host = "", port] = /^(https?):\/\/([^/?#@\\\s]+):(\d+)$/i.exec(text) ?? [];
  try {
    new URL(`${scheme}://${host}:${port}`);
  } catch {
    return { problem: `fetch needs http://host:port or https://host:port, not ${text}` };
  }
  const url = `${scheme.toLowerCase()}://${host}:${port}`;
  return { value: { text: url, secure: scheme.length > 4, host: host.replace(/^\[|\]$/g, ""), port: Number(port) } };
};

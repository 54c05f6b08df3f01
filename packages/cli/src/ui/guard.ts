/**
 * Access control for `quorate ui`. The command acts with the user's permissions, and every process and web page on the
 * machine can reach its port. So each request for data must carry the access code. The code is sent in a header. A
 * cookie would be unsafe: the browser would also send it to other local ports, and attach it to requests that other
 * pages make. Responses have no CORS headers, so other pages cannot read them.
 */
import { type HandlerResponse, type RequestHead, textLine } from "@quorate/http";

export const CODE_HEADER = "quorate-access-code";
/**
 * The allowed values of the Host header. Other host names are rejected to prevent DNS rebinding attacks. Any port is
 * allowed, because an SSH tunnel may use a different port.
 */
const LOOPBACK = /^(127\.0\.0\.1|localhost)(:\d+)?$/i;

/**
 * Returns an error response if the request has a disallowed Host header, or comes from another site. A user may still
 * follow a link from another site, because that loads only the dashboard's public static files.
 */
export function refusalOf({ host, header, method }: RequestHead): HandlerResponse | undefined {
  if (!LOOPBACK.test(host)) return textLine(421, "quorate ui answers only as 127.0.0.1 or localhost");
  const origin = header("origin")?.toLowerCase();
  const site = header("sec-fetch-site") ?? "none";
  const isLink = method === "GET" && header("sec-fetch-dest") === "document";
  const isForeign =
    (origin !== undefined && origin !== `http://${host.toLowerCase()}`) ||
    (site !== "same-origin" && site !== "none" && !isLink);
  return isForeign ? textLine(403, "quorate ui answers only its own pages") : undefined;
}

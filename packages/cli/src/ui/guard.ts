/**
 * Access control for `quorate ui`. The command acts with the user's permissions, and every process and web page on the
 * machine can reach its port. So each request for data must carry the access code. The code is sent in a header,
 * because a browser would also send a cookie to other ports, and with other pages' requests. No response has CORS
 * headers.
 */
import { type HandlerResponse, type RequestHead, textLine } from "@quorate/http";

export const CODE_HEADER = "quorate-access-code";
/** The allowed Host headers. Other names could be DNS rebinding. Any port is allowed, so that SSH tunnels work. */
const LOOPBACK = /^(127\.0\.0\.1|localhost)(:\d+)?$/i;

/**
 * Returns an error response for a request with a foreign host or from another site. Following a link from another site
 * is allowed, because the dashboard's static files are public.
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

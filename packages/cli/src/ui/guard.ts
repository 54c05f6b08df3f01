/**
 * Who may use `quorate ui`. It acts with the user's rights, and every process and web page on the machine can reach its
 * port. So each request for data must carry the access code. That is in a header, because a browser would send a cookie
 * to other ports too, and with the requests of other pages. No response has CORS headers.
 */
import { type HandlerResponse, type RequestHead, textLine } from "@quorate/http";

export const CODE_HEADER = "quorate-access-code";
/** With any port, for an SSH tunnel. Another name could be one that a foreign page resolves to this machine. */
const LOOPBACK = /^(127\.0\.0\.1|localhost)(:\d+)?$/i;

/** For any request. The files are public, so that a link on another page may lead to the dashboard. */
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

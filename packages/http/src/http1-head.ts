/** The checks of RFC 9112 that Node's parser omits: version, Host, transfer codings and absolute-form targets. */
import { badRequest, type HandlerResponse, textLine } from "./handler.ts";

export type Http1Head = {
  readonly target: string;
  /** The HTTP version, such as "1.1". */
  readonly version: string;
  /** The value of each Host line. */
  readonly hosts: readonly string[];
  readonly transferEncoding: string | undefined;
};

export type CheckedHead =
  | { readonly kind: "valid"; readonly target: string; readonly host: string }
  | { readonly kind: "invalid"; readonly response: HandlerResponse };

/** The characters that Go accepts in a Host header. */
const HOST = /^[\w!$%&'()*+,.:;=[\]~-]*$/;
const ABSOLUTE_FORM = /^https?:\/\/([^/?]*)\/?(.*)$/is;

/**
 * Validates a request head, and returns its target as a path and query. If the target is an absolute URL, its host
 * overrides the Host header (RFC 9112 section 3.2.2).
 */
export function checkHead({ target, version, hosts, transferEncoding }: Http1Head): CheckedHead {
  if (!version.startsWith("1.")) return invalid(textLine(505, "505 HTTP Version Not Supported"));
  const isOld = version === "1.0";
  if (hosts.length > 1) return invalid(badRequest("too many Host headers"));
  if (hosts.length === 0 && !isOld) return invalid(badRequest("missing required Host header"));
  const [host = ""] = hosts;
  if (!HOST.test(host)) return invalid(badRequest("malformed Host header"));
  if (transferEncoding !== undefined) {
    if (isOld) return invalid(badRequest("HTTP/1.0 has no Transfer-Encoding"));
    // For "gzip, chunked", Node would decode only the chunking and pass on the compressed bytes as the body.
    if (transferEncoding.toLowerCase() !== "chunked") return invalid(textLine(501, "Unsupported transfer encoding"));
  }
  const [, authority, rest] = ABSOLUTE_FORM.exec(target) ?? [];
  if (authority === undefined) return { kind: "valid", target, host };
  if (authority === "" || !HOST.test(authority)) return invalid(badRequest("malformed host in the request target"));
  return { kind: "valid", target: `/${rest}`, host: authority };
}

function invalid(response: HandlerResponse): CheckedHead {
  return { kind: "invalid", response };
}

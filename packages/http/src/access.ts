/**
 * Decides which browser requests the client port accepts. It checks the Host whitelist, which prevents DNS rebinding,
 * and implements the CORS protocol of the Fetch standard. Withholding CORS headers is not enough, because a browser
 * sends plain POSTs and WebSocket handshakes without a preflight. Such requests are therefore refused if their origin
 * is not allowed.
 */

import { canonicalHost } from "@quorate/base";
import { type HandlerResponse, type Header, type RequestHead, textLine } from "./handler.ts";

export type AccessRules = {
  /** The host names allowed in requests without TLS. A list that is empty or contains "*" allows any host. */
  readonly hostWhitelist: readonly string[];
  /** The origins that may make requests. A list that is empty or contains "*" allows any origin. */
  readonly corsOrigins: readonly string[];
};

/** Additional request headers that cross-origin pages may send, and response headers that they may read. */
export type CorsHeaders = { readonly sent: readonly string[]; readonly read: readonly string[] };

export type Admission =
  /** A rejection, or the response to OPTIONS. */
  | { readonly kind: "handled"; readonly response: HandlerResponse }
  | {
      readonly kind: "admitted";
      /** The CORS headers to add to the response. */
      readonly cors: readonly Header[];
      /**
       * Whether to accept credentials that the browser attaches by itself, such as cookies. Another origin must be
       * listed by name to use such credentials. As in the Fetch standard, "*" is not enough.
       */
      readonly isTrusted: boolean;
    };

export type AccessCheck = (request: RequestHead) => Admission;

const SENT_HEADERS: readonly string[] = ["accept", "content-type", "authorization"];
const SAFE_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const JSON_TYPE = /^application\/json\s*(;[^,]*)?$/i;
const PREFLIGHT_SECONDS = 600;
const VARY: Header = ["Vary", "Origin"];

export function accessCheck({ hostWhitelist, corsOrigins }: AccessRules, more?: CorsHeaders): AccessCheck {
  const anyHost = allowsAny(hostWhitelist);
  const hosts = new Set(hostWhitelist.map(canonicalHost));
  const anyOrigin = allowsAny(corsOrigins);
  const origins = new Set(corsOrigins.map(canonicalOrigin));
  return (request) => {
    const host = hostName(request.host);
    if (!request.isSecure && !anyHost && !hosts.has(canonicalHost(host))) {
      return { kind: "handled", response: textLine(421, unknownHostText(host)) };
    }
    const origin = request.header("origin");
    const isListed = origin !== undefined && origins.has(canonicalOrigin(origin));
    const isTrusted = origin === undefined || isListed || isOwnOrigin(origin, request);
    const cors = anyOrigin
      ? corsHeaders("*", request, more)
      : [...(isListed ? corsHeaders(origin, request, more) : []), VARY];
    if (request.method === "OPTIONS") return { kind: "handled", response: { status: 200, headers: cors, body: "" } };
    if (isTrusted || !mayWrite(request) || (anyOrigin && !borrowsCertificate(request))) {
      return { kind: "admitted", cors, isTrusted };
    }
    const why = anyOrigin ? '; "*" does not cover requests with a client certificate' : "";
    return { kind: "handled", response: textLine(403, `origin ${origin} is not listed in --cors${why}`, cors) };
  };
}

/** Whether a request may change something. A WebSocket handshake is a GET, but its messages can be writes. */
export function mayWrite({ method, header }: RequestHead): boolean {
  return !SAFE_METHODS.has(method) || header("sec-websocket-key") !== undefined;
}

/**
 * Returns true if any web page could have sent this request in the user's name. That is the case if the request has a
 * client certificate and needed no CORS preflight. A request that needs a preflight is safe: when we answer the
 * preflight with "*", the browser refuses to send the request with a certificate.
 */
function borrowsCertificate({ method, header, commonName }: RequestHead): boolean {
  const needsPreflight = method === "POST" ? JSON_TYPE.test(header("content-type") ?? "") : method !== "GET";
  return !needsPreflight && commonName?.() !== undefined;
}

function allowsAny(list: readonly string[]): boolean {
  return list.length === 0 || list.includes("*");
}

/**
 * Whether the request is same-origin. `Sec-Fetch-Site` decides if the browser sent it, because a proxy may rewrite the
 * Host header. Otherwise the origin must match Host. An https origin also matches on a plaintext port, because a proxy
 * may terminate TLS.
 */
function isOwnOrigin(origin: string, { header, host, isSecure }: RequestHead): boolean {
  const site = header("sec-fetch-site");
  if (site !== undefined) return site === "same-origin";
  const schemes = isSecure ? ["https"] : ["http", "https"];
  return schemes.some((scheme) => canonicalOrigin(`${scheme}://${host}`) === canonicalOrigin(origin));
}

/** Normalizes an origin: lower case, with a canonical address, and without the scheme's default port. */
function canonicalOrigin(origin: string): string {
  const short = origin.replace(/\[([\da-f:.]+)\]/i, (_, address: string) => `[${canonicalHost(address)}]`);
  return short.toLowerCase().replace(/^(http:.*):80$|^(https:.*):443$/, "$1$2");
}

function corsHeaders(origin: string, request: RequestHead, more: CorsHeaders | undefined): readonly Header[] {
  const isPreflight = request.method === "OPTIONS" && request.header("access-control-request-method") !== undefined;
  // Allow the headers that the preflight asks for, because no fixed list could name every Grpc-Metadata-* header.
  const requested = isPreflight ? headerNames(request.header("access-control-request-headers") ?? "") : [];
  const sent = new Set([...SENT_HEADERS, ...(more?.sent ?? []), ...requested]);
  const headers: Header[] = [
    ["Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"],
    ["Access-Control-Allow-Origin", origin],
    ["Access-Control-Allow-Headers", [...sent].join(", ")],
  ];
  if (more !== undefined) headers.push(["Access-Control-Expose-Headers", more.read.join(", ")]);
  if (isPreflight) headers.push(["Access-Control-Max-Age", String(PREFLIGHT_SECONDS)]);
  return headers;
}

function headerNames(list: string): string[] {
  const names = list.split(",").map((name) => name.trim().toLowerCase());
  return names.filter((name) => HEADER_NAME.test(name));
}

/** A Host header without port and brackets. */
function hostName(host: string): string {
  const match = /^\[([^\]]*)\](?::\d*)?$/.exec(host) ?? /^([^:]*):\d*$/.exec(host);
  return match?.[1] ?? host;
}

function unknownHostText(host: string): string {
  return `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(host)}

This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
`;
}

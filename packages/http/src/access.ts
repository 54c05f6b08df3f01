/**
 * Decides which browser requests the client port accepts. It checks the host name, which prevents DNS rebinding, and
 * implements the CORS protocol of the Fetch standard. Withholding CORS headers is not enough, because a browser sends
 * plain POSTs and WebSocket handshakes without a preflight. Such requests are therefore refused if their origin is not
 * allowed.
 */

import { canonicalHost } from "@quorate/base";
import { LOOPBACK_ORIGINS } from "@quorate/flags";
import { type HandlerResponse, type Header, type RequestHead, textLine } from "./handler.ts";
import { hostName, isLoopback, knownHosts } from "./known-hosts.ts";

export type AccessRules = {
  /** The only host names that any request without TLS may have. A list that is empty or contains "*" allows all. */
  readonly hostWhitelist: readonly string[];
  /** The foreign origins that may make requests. "*" allows all, and `LOOPBACK_ORIGINS` the pages of this machine. */
  readonly corsOrigins: readonly string[];
  /** The names that browsers may use without TLS and auth, besides those that known-hosts.ts always knows. */
  readonly allowedHosts?: readonly string[];
  readonly isAuthEnabled?: (() => boolean) | undefined;
};

/** Additional request headers that cross-origin pages may send, and response headers that they may read. */
export type CorsHeaders = { readonly sent: readonly string[]; readonly read: readonly string[] };

export type AccessOptions = {
  readonly corsHeaders?: CorsHeaders;
  /** Whether a GET returns keys. A browser's GET may have no Origin, so every caller is then taken for a browser. */
  readonly getsKeys?: boolean;
};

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

/** A page sends no Origin when it loads an image or a script. This header makes the browser discard the response. */
const NOT_EMBEDDED: Header = ["Cross-Origin-Resource-Policy", "same-origin"];

export function accessCheck(rules: AccessRules, options: AccessOptions = {}): AccessCheck {
  const anyOrigin = rules.corsOrigins.includes("*");
  const lists = originList(rules.corsOrigins);
  const checkWhitelist = whitelistCheck(rules.hostWhitelist);
  const checkName = rebindingCheck(rules, options);
  return (request) => {
    const origin = request.header("origin");
    const isListed = origin !== undefined && lists(origin);
    // A page that may call the member under any name gains nothing from DNS rebinding.
    const refusal =
      checkWhitelist(request) ??
      (anyOrigin || isListed ? undefined : (checkName(request) ?? checkEmbedding(request, options)));
    if (refusal !== undefined) return { kind: "handled", response: refusal };
    const isTrusted = origin === undefined || isListed || isOwnOrigin(origin, request);
    const cors = anyOrigin
      ? corsHeaders("*", request, options.corsHeaders)
      : [...(isListed ? corsHeaders(origin, request, options.corsHeaders) : [NOT_EMBEDDED]), VARY];
    if (request.method === "OPTIONS") return { kind: "handled", response: { status: 200, headers: cors, body: "" } };
    if (isTrusted || !mayWrite(request) || (anyOrigin && !borrowsCertificate(request))) {
      return { kind: "admitted", cors, isTrusted };
    }
    const why = anyOrigin ? '; "*" does not cover requests with a client certificate' : "";
    return { kind: "handled", response: textLine(403, `origin ${origin} is not listed in --cors${why}`, cors) };
  };
}

type Refusal = HandlerResponse | undefined;

function originList(corsOrigins: readonly string[]): (origin: string) => boolean {
  const origins = new Set(corsOrigins.filter((origin) => origin.includes(":")).map(canonicalOrigin));
  const hasLoopback = corsOrigins.includes(LOOPBACK_ORIGINS);
  return (origin) =>
    origins.has(canonicalOrigin(origin)) ||
    (hasLoopback && isLoopback(hostName(/^https?:\/\/([^/]+)$/.exec(origin)?.[1] ?? "")));
}

/** etcd's check of the host name, which applies to every request without TLS. */
function whitelistCheck(whitelist: readonly string[]): (request: RequestHead) => Refusal {
  if (whitelist.length === 0 || whitelist.includes("*")) return () => undefined;
  const hosts = new Set(whitelist.map(canonicalHost));
  return ({ host, isSecure }) =>
    isSecure || hosts.has(canonicalHost(hostName(host))) ? undefined : textLine(421, unlistedHostText(hostName(host)));
}

/**
 * Refuses a browser under an unknown host name. A site has neither the member's certificate nor a login, so TLS and
 * auth each make this check unnecessary. A page with an https origin has come through a proxy that has a certificate.
 */
function rebindingCheck(rules: AccessRules, { getsKeys }: AccessOptions): (request: RequestHead) => Refusal {
  const isKnown = knownHosts([...(rules.allowedHosts ?? []), ...rules.hostWhitelist.filter((name) => name !== "*")]);
  return (request) => {
    const { host, path, header, isSecure } = request;
    const origin = header("origin");
    // Other reads are public, and the dashboard's files must load to show this refusal. But the debug pages may quote
    // keys. A page cannot remove Accept-Language, and profilers do not send it.
    const isChecked =
      getsKeys ||
      (origin !== undefined && mayWrite(request)) ||
      (path.startsWith("/debug/") && header("accept-language") !== undefined);
    if (!isChecked || isSecure || origin?.startsWith("https://") || rules.isAuthEnabled?.()) return undefined;
    const name = hostName(host);
    if (isKnown(name)) return undefined;
    return textLine(421, `unknown host name: if it is this member's, start the member with --allowed-hosts=${name}`);
  };
}

/** Refuses a key that another origin's page embeds. Even a frame that it cannot read shows whether the key exists. */
function checkEmbedding({ header }: RequestHead, { getsKeys }: AccessOptions): Refusal {
  if (!getsKeys || header("origin") !== undefined || header("sec-fetch-dest") === "document") return undefined;
  const site = header("sec-fetch-site");
  if (site !== "cross-site" && site !== "same-site") return undefined;
  return textLine(403, "a page of another origin must be listed in --cors, and must send its origin (crossorigin)");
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

function unlistedHostText(host: string): string {
  return `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(host)}

This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
`;
}

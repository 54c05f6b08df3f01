/**
 * Parses a member's URL as etcd does, by the rules of Go's net/url. Member ids are hashes of URLs, so a URL must be
 * printed exactly as etcd prints it. JavaScript's WHATWG parser cannot do that: it rejects IPv6 zones, drops default
 * ports, and rewrites hosts that look like numbers.
 */

export type MemberUrl = {
  /** The URL as etcd prints it. This text appears in member lists, and is hashed into ids. */
  readonly text: string;
  readonly secure: boolean;
  /** The host, percent-decoded and without brackets. It is "" if the URL has no host. */
  readonly host: string;
  readonly port: number;
  /** The path of a Unix socket, instead of a host and a port. */
  readonly socket?: string;
};

type Parsed<T> = { readonly value: T } | { readonly problem: string };

const MAX_PORT = 65_535;
const PARTS = /^([a-z][a-z\d+.-]*):([^?#]*)(.*)$/is;
const CONTROL = /[^ -~\u0080-\uffff]/;
const BAD_ESCAPE = /%(?![\da-f]{2}).{0,2}/i;
const USERINFO = /^[\w.:~!$&'()*+,;=%@-]*$/;
const NOT_IN_HOST = /[^\w.~!$&'()*+,;=<>"%\u0080-\uffff-]/;
/** Matches an escape that is invalid in a host, where only non-ASCII bytes and the percent sign may be escaped. */
const ASCII_ESCAPE = /%(?!25)[0-7][\da-f]/i;
const NON_ASCII = /[\u0080-\uffff]+/g;

/**
 * Parses a URL, with etcd's error messages where they exist. A URL without a usable port is refused here, while etcd
 * fails only when it uses the URL.
 */
export function parseMemberUrl(text: string): Parsed<MemberUrl> {
  if (CONTROL.test(text)) return unparsable(text, "net/url: invalid control character in URL");
  const [, given = "", rest = "", suffix = ""] = PARTS.exec(text) ?? [];
  const scheme = given.toLowerCase();
  const isSocket = scheme === "unix" || scheme === "unixs";
  if (!isSocket && scheme !== "http" && scheme !== "https") {
    return { problem: `URL scheme must be http, https, unix, or unixs: ${text}` };
  }
  const [badEscape] = BAD_ESCAPE.exec(rest) ?? BAD_ESCAPE.exec(suffix.replace(/^[^#]*/, "")) ?? [];
  if (badEscape !== undefined) return unparsable(text, `invalid URL escape ${JSON.stringify(badEscape)}`);
  let parsed: Parsed<Omit<MemberUrl, "secure">>;
  try {
    parsed = isSocket ? parseSocket(rest, text) : parseAuthority(rest, text);
  } catch (error) {
    if (error instanceof URIError) return unparsable(text, "not UTF-8");
    throw error;
  }
  if ("problem" in parsed) return parsed;
  // A query and a fragment have no effect, but stay in the text. Only an empty fragment is dropped.
  const printed = `${scheme}:${parsed.value.text}${suffix.replace(/^([^#]*)#$/, "$1")}`;
  return { value: { ...parsed.value, text: printed, secure: scheme.endsWith("s") } };
}

/**
 * Parses the URL of a Unix socket. The path begins after the first two slashes. So unix:///run/a.sock has an absolute
 * path, and unix://a.sock has a path relative to the working directory.
 */
function parseSocket(rest: string, text: string): Parsed<Omit<MemberUrl, "secure">> {
  const path = rest.replace(/^\/\//, "");
  if (path === "" || !rest.startsWith("/")) return { problem: `URL of a unix socket has no path: ${text}` };
  const printed = rest.replaceAll(" ", "%20").replace(NON_ASCII, encodeURIComponent);
  return { value: { text: printed, host: "", port: 0, socket: decodeURIComponent(path) } };
}

function parseAuthority(rest: string, text: string): Parsed<Omit<MemberUrl, "secure">> {
  const [, authority = "", path = ""] = /^\/\/([^/]*)(.*)$/s.exec(rest) ?? [];
  const userinfo = authority.slice(0, authority.lastIndexOf("@") + 1);
  if (!USERINFO.test(userinfo)) return unparsable(text, "net/url: invalid userinfo");
  const [, literal, name = "", port] =
    /^(?:\[([^\]]*)\]|([^:[]*)):([^:]*)$/.exec(authority.slice(userinfo.length)) ?? [];
  if (port === undefined) return { problem: `URL address does not have the form "host:port": ${text}` };
  if (!/^\d*$/.test(port)) return unparsable(text, `invalid port ${JSON.stringify(`:${port}`)} after host`);
  const hostProblem = literal === undefined ? checkName(name) : checkLiteral(literal);
  if (hostProblem !== undefined) return unparsable(text, hostProblem);
  if (path !== "") return { problem: `URL must not contain a path: ${text}` };
  if (port === "" || Number(port) > MAX_PORT) return { problem: `the port must be a number up to 65535: ${text}` };
  const host = decodeURIComponent(literal ?? name);
  const escaped = host.replaceAll("%", "%25").replace(NON_ASCII, encodeURIComponent);
  const printed = `//${userinfo.replace(/@(?!$)/g, "%40")}${literal === undefined ? escaped : `[${escaped}]`}:${port}`;
  return { value: { text: printed, host, port: Number(port) } };
}

function checkName(name: string): string | undefined {
  const [character] = NOT_IN_HOST.exec(name) ?? [];
  if (character !== undefined) return `invalid character ${JSON.stringify(character)} in host name`;
  const [escaped] = ASCII_ESCAPE.exec(name) ?? [];
  return escaped === undefined ? undefined : `invalid URL escape ${JSON.stringify(escaped)}`;
}

/** An IPv6 address, perhaps with a zone after `%25` (RFC 6874). */
function checkLiteral(literal: string): string | undefined {
  const [, address = "", zone = ""] = /^([^%]*)(?:%25(.+))?$/.exec(literal) ?? [];
  return isIpv6(address) ? checkName(zone) : "invalid IP-literal";
}

function unparsable(text: string, why: string): { readonly problem: string } {
  return { problem: `parse ${JSON.stringify(text)}: ${why}` };
}

/** Whether `host` is an IPv4 address: four decimal numbers without leading zeros. */
export function isIpv4(host: string): boolean {
  const parts = host.split(".");
  return parts.length === 4 && parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) < 256);
}

/** Whether `host` is an IPv6 address without a zone. */
export function isIpv6(host: string): boolean {
  const last = host.lastIndexOf(":") + 1;
  // An IPv4 address at the end counts as two groups.
  const halves = (isIpv4(host.slice(last)) ? `${host.slice(0, last)}0:0` : host).split("::");
  const groups = halves.flatMap((half) => (half === "" ? [] : half.split(":")));
  const hasAllGroups = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8;
  return hasAllGroups && groups.every((group) => /^[\da-f]{1,4}$/i.test(group));
}

/** Parses the URLs in flags: member URLs, client endpoints, `--initial-cluster`, and web origins and hosts. */
import { isIpv4, isIpv6, type MemberUrl, parseMemberUrl } from "@quorate/base";
import { type Parsed, quote } from "./go-values.ts";

export type { MemberUrl };

/** The longest socket path that all supported systems allow. */
const MAX_SOCKET_BYTES = 103;
/** In `--cors`, this word stands for the origins of all pages on the browser's own machine. */
export const LOOPBACK_ORIGINS = "loopback";
/** A host name or an IPv4 address, with an optional leading dot. */
const HOST_NAME = /^\.?([\w-]+\.)*[\w-]+\.?$/;
/** A scheme, a host and an optional port. Browser extensions and apps have their own schemes. */
const ORIGIN = /^([a-z][a-z\d+.-]*:\/\/(?:\[[\da-f:.]+\]|[\w.-]+)(?::\d{1,5})?)\/?$/i;

/**
 * Parses a comma-separated list and sorts it by text, as etcd does. Spaces around a URL and empty items, as after a
 * trailing comma, are ignored. Errors have etcd's wording.
 */
export function parseUrls(list: string): Parsed<readonly MemberUrl[]> {
  const urls: MemberUrl[] = [];
  const parts = list.split(",").map((part) => part.trim());
  const given = parts.filter((part) => part !== "");
  for (const part of given.length === 0 ? parts : given) {
    const url = parseUrl(part);
    if ("problem" in url) return url;
    urls.push(url.value);
  }
  return { value: urls.sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0)) };
}

function parseUrl(text: string): Parsed<MemberUrl> {
  const url = parseMemberUrl(text);
  if ("value" in url && new TextEncoder().encode(url.value.socket).length > MAX_SOCKET_BYTES) {
    return { problem: `the path of a unix socket must not be longer than ${MAX_SOCKET_BYTES} bytes: ${text}` };
  }
  return url;
}

/** Parses and sorts `--cors`. The port is optional, unlike in etcd, because browsers omit a default port. */
export function parseOrigins(list: string): Parsed<readonly string[]> {
  const origins: string[] = [];
  for (const part of list.split(",").map((one) => one.trim())) {
    if (part === "") continue;
    const origin = part === "*" || part === LOOPBACK_ORIGINS ? part : ORIGIN.exec(part)?.[1];
    const parsed = origin === undefined ? parseUrl(part) : { value: { text: origin } };
    if ("problem" in parsed) return parsed;
    origins.push(parsed.value.text);
  }
  return { value: origins.sort() };
}

/** Parses `--allowed-hosts`. */
export function parseHosts(list: string): Parsed<readonly string[]> {
  const hosts = list.split(",").flatMap((one) => one.trim() || []);
  const invalid = hosts.find((host) => host !== "*" && !HOST_NAME.test(host) && !isIpv6(host));
  if (invalid === undefined) return { value: hosts };
  return {
    problem: `${invalid} is not a host name: leave out the scheme and the port, and write .DOMAIN for *.DOMAIN`,
  };
}

/** True for an IPv4 or IPv6 address, like Go's net.ParseIP. */
export function isIp(host: string): boolean {
  return isIpv4(host) || isIpv6(host);
}

/** The listen address of a URL, without the scheme. `at` is the actual port if the URL has port 0. */
export function addressOfUrl({ host, port, socket }: MemberUrl, at: number = port): string {
  return socket ?? `${host}:${at}`;
}

/** The URLs as strings, as they appear in flags and member lists. */
export function textsOf(urls: readonly MemberUrl[]): string[] {
  return urls.map(({ text }) => text);
}

/**
 * Parses `--initial-cluster`: name=url,name=url. A name may be repeated, and its URLs are sorted. An empty value is
 * allowed, because a member needs this flag only for its first start.
 */
export function parseInitialCluster(text: string): Parsed<ReadonlyMap<string, readonly MemberUrl[]>> {
  const listed = new Map<string, string[]>();
  for (const part of text.split(",")) {
    const pair = part.trim();
    if (pair === "") continue;
    const at = pair.indexOf("=");
    const url = pair.slice(at + 1).trim();
    if (at < 0 || url === "") return { problem: `${quote(pair)} is not of the form name=url` };
    const name = pair.slice(0, at).trim();
    listed.set(name, [...(listed.get(name) ?? []), url]);
  }
  const cluster = new Map<string, readonly MemberUrl[]>();
  for (const [name, urls] of listed) {
    const parsed = parseUrls(urls.join(","));
    if ("problem" in parsed) return parsed;
    cluster.set(name, parsed.value);
  }
  return { value: cluster };
}

/** Parses endpoints, each of which is a URL or host:port. With `isSecure`, a host:port gets the scheme https. */
export function parseEndpoints(texts: readonly string[], isSecure: boolean): Parsed<readonly MemberUrl[]> {
  const endpoints: MemberUrl[] = [];
  for (const text of texts.map((part) => part.trim())) {
    if (text === "") continue;
    const full = text.includes("://") ? text.replace(/\/$/, "") : `${isSecure ? "https" : "http"}://${text}`;
    const urls = parseUrls(full);
    const url = "value" in urls ? urls.value[0] : undefined;
    if (url === undefined || url.host === "") return { problem: `error parsing endpoint ${quote(text)}` };
    endpoints.push(url);
  }
  return endpoints.length === 0 ? { problem: "no endpoints found" } : { value: endpoints };
}

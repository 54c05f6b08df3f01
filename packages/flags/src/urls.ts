/** The URLs in flags: lists of member URLs, `--initial-cluster`, and the origins of `--cors`. */
import { isIpv4, isIpv6, type MemberUrl, parseMemberUrl } from "@quorate/base";
import { type Parsed, quote } from "./go-values.ts";

export type { MemberUrl };

/** What the operating systems have room for. */
const MAX_SOCKET_BYTES = 103;
/** A scheme, a host and perhaps a port. Browser extensions and apps have schemes of their own. */
const ORIGIN = /^([a-z][a-z\d+.-]*:\/\/(?:\[[\da-f:.]+\]|[\w.-]+)(?::\d{1,5})?)\/?$/i;

/**
 * A comma separated list, sorted by text as etcd sorts every set of URLs. Spaces around a URL go, and so does an empty place, which a
 * comma at the end leaves. The problem is etcd's sentence.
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

/** `--cors`, sorted. etcd takes only URLs with a port, although a browser leaves a default port out of the origin. */
export function parseOrigins(list: string): Parsed<readonly string[]> {
  const origins: string[] = [];
  for (const part of list.split(",").map((one) => one.trim())) {
    if (part === "") continue;
    const origin = part === "*" ? part : ORIGIN.exec(part)?.[1];
    const parsed = origin === undefined ? parseUrl(part) : { value: { text: origin } };
    if ("problem" in parsed) return parsed;
    origins.push(parsed.value.text);
  }
  return { value: origins.sort() };
}

/** True for an IPv4 or IPv6 address, as Go's net.ParseIP has it. */
export function isIp(host: string): boolean {
  return isIpv4(host) || isIpv6(host);
}

/** Where a URL listens, the same for all schemes. @param port another than in the URL, where that has 0. */
export function addressOfUrl({ host, port, socket }: MemberUrl, at: number = port): string {
  return socket ?? `${host}:${at}`;
}

/** Texts of a list, as flags and member lists hold them. */
export function textsOf(urls: readonly MemberUrl[]): string[] {
  return urls.map(({ text }) => text);
}

/**
 * `--initial-cluster`: name=url,name=url; a name may come several times. URLs of a name are sorted. An empty text is an empty map:
 * a member that has started before needs none.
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

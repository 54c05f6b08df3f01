/**
 * Compares hosts and URLs that people may spell in different ways. Use it only to check flags and requests. Member IDs,
 * stored URLs and the checks of a log entry use the text as it was written, because all releases must agree on them.
 */
import { isIpv6, parseMemberUrl } from "./member-url.ts";

const GROUPS = 8;

/** Returns a name in lower case, an IPv4-mapped address as IPv4, and IPv6 as in RFC 5952. A zone stays as it is. */
export function canonicalHost(host: string): string {
  const address = host.split("%", 1)[0]!;
  if (!isIpv6(address)) return host.toLowerCase();
  return formatIpv6(ipv6Groups(address)) + host.slice(address.length);
}

/** Returns the eight 16-bit groups of a valid IPv6 address without a zone. */
export function ipv6Groups(address: string): number[] {
  const [head = [], tail = []] = address.split("::").map(groupsOf);
  return [...head, ...new Array<number>(GROUPS - head.length - tail.length).fill(0), ...tail];
}

/** Returns a text that is equal for URLs with the same scheme, host and port, or socket. It resolves no name. */
export function comparableUrl(text: string): string {
  const url = parseMemberUrl(text);
  if ("problem" in url) return text;
  const { secure, host, port, socket } = url.value;
  return JSON.stringify([secure, canonicalHost(host), port, socket]);
}

function groupsOf(text: string): number[] {
  if (text === "") return [];
  return text.split(":").flatMap((group) => {
    if (!group.includes(".")) return Number.parseInt(group, 16);
    const ipv4 = group.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);
    return [ipv4 >>> 16, ipv4 & 0xffff];
  });
}

function formatIpv6(groups: readonly number[]): string {
  const text = groups.map((group) => group.toString(16)).join(":");
  if (text.startsWith("0:0:0:0:0:ffff:"))
    return groups
      .slice(-2)
      .flatMap((group) => [group >> 8, group & 0xff])
      .join(".");
  const [longest] = [...text.matchAll(/\b0(?::0)+\b/g)].sort((a, b) => b[0].length - a[0].length);
  if (longest === undefined) return text;
  return `${text.slice(0, Math.max(0, longest.index - 1))}::${text.slice(longest.index + longest[0].length + 1)}`;
}

/** Represents IP addresses and CIDR blocks as strings of bits, so that testing membership is a prefix comparison. */
import { ipv6Groups, isIpv4, isIpv6 } from "@quorate/base";

/** An address or CIDR block: "4" or "6" for the IP version, followed by the network's bits as "0" and "1". */
export type Network = string;

/** The family and first 96 bits of ::ffff:a.b.c.d, which is an IPv4 address. */
const MAPPED = `6${"0".repeat(80)}${"1".repeat(16)}`;
const MAX_CACHED = 4_096;

/** The bits of recent clients' addresses. */
const CACHE = new Map<string, string>();

/** Undefined unless the text is an address or a CIDR block. */
export function parseNetwork(text: string): Network | undefined {
  const [, address = "", length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const bits = bitsOf(address);
  if (bits === undefined) return undefined;
  const end = length === undefined ? bits.length : 1 + Number(length);
  if (end > bits.length) return undefined;
  const network = bits.slice(0, end);
  return network.startsWith(MAPPED) ? `4${network.slice(MAPPED.length)}` : network;
}

/** Returns true if the address is in one of the networks. The empty address of a Unix socket is in none. */
export function isInAny(address: string, networks: readonly Network[]): boolean {
  const bits = CACHE.get(address) ?? cached(address);
  // This runs for every call. `startsWith` means the same, but takes nearly twice as long on these strings.
  for (const network of networks) if (bits.lastIndexOf(network, 0) === 0) return true;
  return false;
}

function cached(address: string): string {
  if (CACHE.size >= MAX_CACHED) CACHE.clear();
  // Remove the zone of a link-local address, such as "%eth0".
  const bits = parseNetwork(address.replace(/%.*/, "")) ?? "";
  CACHE.set(address, bits);
  return bits;
}

function bitsOf(address: string): string | undefined {
  if (isIpv4(address)) return `4${binary(address.split(".").map(Number), 8)}`;
  return isIpv6(address) ? `6${binary(ipv6Groups(address), 16)}` : undefined;
}

function binary(numbers: readonly number[], width: number): string {
  return numbers.map((number) => number.toString(2).padStart(width, "0")).join("");
}

/**
 * Decides whether the Host header of a request is a name of this member. That prevents DNS rebinding: a site can point
 * its own name at the member's address, and its pages then have the member's origin. It can do that neither with an
 * address nor with a name that nobody can register, so these are always known.
 */
import { canonicalHost, isIpv4, isIpv6 } from "@quorate/base";

/** No registrar sells these domains. A leading dot stands for the domain and all names under it. */
const PRIVATE_DOMAINS: readonly string[] = [".localhost", ".local", ".internal", ".home.arpa", ".svc"];

/** @param names further known names, each of which may have a leading dot. "*" makes all names known. */
export function knownHosts(names: readonly string[]): (host: string) => boolean {
  if (names.includes("*")) return () => true;
  const known = [...PRIVATE_DOMAINS, ...names].map(comparableName);
  const exact = new Set(known.map((name) => name.replace(/^\./, "")));
  const domains = known.filter((name) => name.startsWith("."));
  return (host) => {
    const name = comparableName(host);
    if (!name.includes(".") || isIpv4(name) || isIpv6(name)) return true;
    return exact.has(name) || domains.some((domain) => name.endsWith(domain));
  };
}

/** Whether a host is this machine itself, whatever DNS says. */
export function isLoopback(host: string): boolean {
  const name = comparableName(host);
  return isIpv4(name) ? name.startsWith("127.") : name === "::1" || `.${name}`.endsWith(".localhost");
}

/** A Host header without port and brackets. */
export function hostName(host: string): string {
  const match = /^\[([^\]]*)\](?::\d*)?$/.exec(host) ?? /^([^:]*):\d*$/.exec(host);
  return match?.[1] ?? host;
}

/** A name means the same with a final dot. */
function comparableName(host: string): string {
  return canonicalHost(host).replace(/\.$/, "");
}

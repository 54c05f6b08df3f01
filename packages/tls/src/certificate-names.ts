/** Reads the names of a certificate, and matches host names against them. */
import { canonicalHost, isIpv6 } from "@quorate/base";

/** The DNS names and IP addresses of a SubjectAltName. */
export type CertificateNames = { readonly addresses: readonly string[]; readonly hosts: readonly string[] };

/** The common name of a subject. As in Go, the last of several is used. */
export function commonNameOf(subject: { readonly CN?: string | readonly string[] } | undefined): string | undefined {
  return [subject?.CN ?? []].flat().at(-1);
}

/** Parses Node's text form of the extension: `DNS:a.example, IP Address:10.0.0.1`. Unusual values are quoted. */
export function parseSubjectAltName(text: string | undefined): CertificateNames {
  const addresses: string[] = [];
  const hosts: string[] = [];
  for (const [, kind, quoted, plain = ""] of (text ?? "").matchAll(
    /(?:^|, )([^:,"]+):(?:("(?:[^"\\]|\\.)*")|([^,]*))/g,
  )) {
    const value = quoted === undefined ? plain : unquote(quoted);
    if (kind === "DNS") hosts.push(value);
    else if (kind === "IP Address") addresses.push(value);
  }
  return { addresses, hosts };
}

/** The canonical spelling of an address: IPv4-mapped addresses as IPv4, IPv6 as in URLs. */
export function canonicalAddress(text: string): string {
  const bare = text.replace(/%.*$/, "");
  return isIpv6(bare) ? canonicalHost(bare) : bare;
}

/** Matches a host or address as Go does: a wildcard covers the first label only, and the common name is ignored. */
export function isNamed({ addresses, hosts }: CertificateNames, name: string): boolean {
  const bare = name.replace(/^\[(.*)\]$/, "$1");
  const wanted = canonicalAddress(bare);
  if (addresses.some((address) => canonicalAddress(address) === wanted)) return true;
  const host = bare.toLowerCase().replace(/\.$/, "");
  return host !== "" && hosts.some((pattern) => covers(pattern.toLowerCase(), host));
}

function covers(pattern: string, host: string): boolean {
  if (pattern === host) return true;
  const [first, ...domain] = pattern.split(".");
  const [label = "", ...hostDomain] = host.split(".");
  // If `host` is itself a wildcard, it matches only an identical pattern, which was checked above.
  if (first !== "*" || label === "" || label === "*") return false;
  return domain.length > 0 && domain.join(".") === hostDomain.join(".");
}

function unquote(text: string): string {
  try {
    return JSON.parse(text) as string;
  } catch {
    return text;
  }
}

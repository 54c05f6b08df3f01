/**
 * Checks a peer's address against its certificate, as etcd's `checkCertSAN` does. If a certificate lists IP addresses
 * or host names, the peer must connect from one of them, so a stolen certificate is useless elsewhere. A certificate
 * that lists neither is accepted from any address.
 */
import { type CertificateNames, canonicalAddress } from "@quorate/tls";

/** The DNS lookups that the check needs. If a lookup fails, its promise is rejected. */
export type NameLookup = {
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  /** Returns the host names of an address, by reverse lookup. */
  readonly hostsOf: (address: string) => Promise<readonly string[]>;
};

/** Returns the reason for refusing a peer that connects from `remoteAddress`, or undefined to accept the peer. */
export async function refusePeerAddress(
  { addresses, hosts }: CertificateNames,
  remoteAddress: string,
  lookup: NameLookup,
): Promise<string | undefined> {
  if (addresses.length === 0 && hosts.length === 0) return undefined;
  const remote = canonicalAddress(remoteAddress);
  if (addresses.some((address) => canonicalAddress(address) === remote)) return undefined;
  if (hosts.length > 0 && (await isAmong(remote, hosts, lookup))) return undefined;
  return `tls: "${remote}" does not match any of the addresses [${addresses.join(", ")}] and names [${hosts.join(", ")}] of its certificate`;
}

/**
 * Returns true if the address `remote` belongs to one of `hosts`. All lookups run in parallel and the first match wins,
 * so that a name whose lookup hangs does not delay the result.
 */
function isAmong(remote: string, hosts: readonly string[], lookup: NameLookup): Promise<boolean> {
  const forward = hosts
    .filter((host) => !host.startsWith("*."))
    .map(async (host) => (await lookup.addressesOf(host)).some((address) => canonicalAddress(address) === remote));
  const reverse = lookup
    .hostsOf(remote)
    .then((names) => names.some((name) => hosts.some((host) => covers(host, name))));
  return new Promise((resolve) => {
    const checks = [...forward, reverse].map(async (check) => {
      if (await check) resolve(true);
    });
    void Promise.allSettled(checks).then(() => resolve(false));
  });
}

/** Returns true if a host name matches a name in a certificate. "*.example.com" matches any name with that suffix. */
function covers(pattern: string, name: string): boolean {
  const [wanted, found] = [pattern.toLowerCase(), name.replace(/\.$/, "").toLowerCase()];
  return wanted.startsWith("*.") ? found.endsWith(wanted.slice(1)) : found === wanted;
}

/**
 * Checks a peer's address against its certificate, as etcd's `checkCertSAN` does. A certificate that names addresses or
 * hosts is valid only from those, so a stolen one is useless elsewhere. One that names neither is valid anywhere.
 */
import { type CertificateNames, canonicalAddress } from "@quorate/tls";

/** The resolver of the system. A failed lookup rejects. */
export type NameLookup = {
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  /** The names of an address. */
  readonly hostsOf: (address: string) => Promise<readonly string[]>;
};

/** Why a peer is refused from `remoteAddress`; undefined if it is accepted. */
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

/** Runs all lookups at once and takes the first match: a certificate may also have a name that gets no response. */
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

/** A wildcard matches any name with the same suffix. */
function covers(pattern: string, name: string): boolean {
  const [wanted, found] = [pattern.toLowerCase(), name.replace(/\.$/, "").toLowerCase()];
  return wanted.startsWith("*.") ? found.endsWith(wanted.slice(1)) : found === wanted;
}

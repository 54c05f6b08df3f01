/**
 * Whether a peer may come from where it comes from: a certificate that names addresses or hosts is good from these alone, so that a stolen
 * one is of no use elsewhere. One that names neither is good from anywhere. The rules are etcd's (its `checkCertSAN`).
 */
import { type CertificateNames, canonicalAddress } from "@quorate/tls";

/** The resolver of the system. A failed lookup rejects. */
export type NameLookup = {
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  /** The names of an address. */
  readonly hostsOf: (address: string) => Promise<readonly string[]>;
};

/** Why a peer may not come from `remoteAddress`; undefined where it may. */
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

/** Runs all look-ups at once and takes the first match: a certificate may also name a member whose name gets no answer. */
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

/** A wildcard stands for any name that ends like it. */
function covers(pattern: string, name: string): boolean {
  const [wanted, found] = [pattern.toLowerCase(), name.replace(/\.$/, "").toLowerCase()];
  return wanted.startsWith("*.") ? found.endsWith(wanted.slice(1)) : found === wanted;
}

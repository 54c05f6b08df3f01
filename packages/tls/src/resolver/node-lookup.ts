/** The process's resolver, and its adapter for Node's sockets. Every connection to a host name must use `lookup`. */

import { isIP, type LookupFunction } from "node:net";
import { networkInterfaces } from "node:os";
import { NameResolver } from "./node-resolver.ts";
import type { SrvLookup } from "./srv.ts";

export const systemResolver: NameResolver = new NameResolver();

export const lookup: LookupFunction = (host, { all = false }, done) => {
  // Call `done` through `nextTick`, so that an exception in it does not become a rejected promise.
  systemResolver.addressesOf(host).then(
    (found) => {
      const addresses = reachable(found).map((address) => ({ address, family: isIP(address) }));
      const { address, family } = addresses[0]!;
      process.nextTick(() => (all ? done(null, addresses) : done(null, address, family)));
    },
    (error: NodeJS.ErrnoException) => process.nextTick(done, error, []),
  );
};

/**
 * If a host has both IPv4 and IPv6 addresses, keeps only the families that this machine has (like AI_ADDRCONFIG).
 * Otherwise Node could abandon a slow connection attempt to try an unreachable address.
 */
function reachable(addresses: readonly string[]): readonly string[] {
  if (new Set(addresses.map(isIP)).size === 1) return addresses;
  const families = ownFamilies();
  return families.size === 1 ? addresses.filter((address) => families.has(isIP(address))) : addresses;
}

function ownFamilies(): Set<number> {
  try {
    const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
    return new Set(own.filter(({ internal }) => !internal).map(({ address }) => isIP(address)));
  } catch {
    // Some sandboxes hide the interfaces.
    return new Set();
  }
}

/**
 * Looks up SRV records with the system's search domains.
 * @param servers address:port; default: the system's.
 */
export function newSrvLookup(servers: readonly string[] = []): SrvLookup {
  const resolver = new NameResolver({ servers });
  return (name) => resolver.srvOf(name);
}

/**
 * Returns the address that a listener binds for a host. As in Go, a name such as `localhost` resolves to IPv4 if
 * possible. For an empty host, `0.0.0.0` or `::`, the result is undefined, which makes Node listen on all addresses of
 * both families.
 */
export async function bindAddress(host: string): Promise<string | undefined> {
  return /^[0:.]*$/.test(host) ? undefined : (await systemResolver.addressesOf(host))[0];
}

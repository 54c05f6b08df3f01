/** Finds an endpoint that is the proxy itself, which would make connections loop forever. */
import { networkInterfaces } from "node:os";
import { canonicalHost, hasCode } from "@quorate/base";
import type { MemberUrl } from "@quorate/flags";
import { systemResolver } from "@quorate/tls";
import type { Endpoint } from "./endpoint-list.ts";

/** Matches a wildcard listen address. */
const ANY = /^[0:.]*$/;

/** The timeout of a DNS lookup. One slow lookup must not delay the start, since the other endpoints may work. */
const LOOKUP_MS = 2_000;

/**
 * Returns the endpoint that points at the proxy's own listen address, if any.
 * @throws if DNS says that a host does not exist.
 */
export async function findOwnAddress<E extends Pick<Endpoint, "host" | "port">>(
  endpoints: readonly E[],
  listen: MemberUrl,
): Promise<E | undefined> {
  const bound = ANY.test(listen.host) ? addressesOfMachine() : await systemResolver.addressesOf(listen.host);
  const own = new Set(bound.map(canonicalHost));
  const addresses = await Promise.all(endpoints.map(({ host }) => addressesWithTimeout(host)));
  return endpoints.find(
    ({ port }, i) => port === listen.port && addresses[i]?.some((address) => own.has(canonicalHost(address))),
  );
}

/** Returns no addresses if the lookup times out. */
function addressesWithTimeout(host: string): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, LOOKUP_MS, []);
    void systemResolver
      .addressesOf(host)
      .then(resolve, (error: unknown) => (hasCode(error, "ENOTFOUND") ? reject(error) : resolve([])))
      .finally(() => clearTimeout(timer));
  });
}

function addressesOfMachine(): string[] {
  const found = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return ["0.0.0.0", "::", ...found.map(({ address }) => address)];
}

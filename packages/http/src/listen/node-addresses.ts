/** Resolves hosts to addresses as Go does: IPv4 is preferred if a name has both families. */
import { setTimeout as after } from "node:timers/promises";
import { domainToASCII } from "node:url";
import { canonicalHost, parseMemberUrl } from "@quorate/base";
import { systemResolver } from "@quorate/tls";

/** A cluster may start before its DNS records exist, so failed lookups are retried for this long, as in etcd. */
const RETRY_FOR_MS = 30_000;
const RETRY_MS = 1_000;

/**
 * Returns the preferred address of `host`. An IP address resolves to itself.
 * @throws if the name has no address.
 */
export async function addressOf(host: string): Promise<string> {
  return (await systemResolver.addressesOf(host))[0]!;
}

/** Called once for each host whose first lookup fails. */
export type OnUnknownHost = (host: string, error: Error) => void;

/** Maps each URL to a form for comparisons, with the canonical address of its host, or its name if it has none. */
export async function withAddresses(
  urls: readonly string[],
  onUnknownHost: OnUnknownHost,
): Promise<Map<string, string>> {
  const untilMs = performance.now() + RETRY_FOR_MS;
  const resolve = async (text: string): Promise<[string, string]> => {
    const parsed = parseMemberUrl(text);
    // A unix socket has no host.
    if ("problem" in parsed || parsed.value.host === "") return [text, text];
    const { secure, host, port } = parsed.value;
    const address = await addressWithRetries(domainToASCII(host) || host, untilMs, onUnknownHost);
    return [text, `${secure ? "https" : "http"}://${canonicalHost(address)}:${port}`];
  };
  return new Map(await Promise.all([...new Set(urls)].map(resolve)));
}

async function addressWithRetries(host: string, untilMs: number, onUnknownHost: OnUnknownHost): Promise<string> {
  for (let tries = 0; performance.now() < untilMs; tries++) {
    try {
      return await addressOf(host);
    } catch (error) {
      if (tries === 0) onUnknownHost(host, error as Error);
      await after(RETRY_MS);
    }
  }
  return host;
}

/** Hosts by their addresses, as Go's programs choose them: of a name that has both kinds, one of IPv4. */
import { setTimeout as after } from "node:timers/promises";
import { domainToASCII } from "node:url";
import { parseMemberUrl } from "@quorate/base";
import { systemResolver } from "@quorate/tls";

/** A cluster may start together with what knows its names. So long they are looked up again, as etcd does; the last answer may take its time. */
const WITHIN_MS = 30_000;
const AGAIN_MS = 1_000;

/** An address is its own. @throws where the name has none. */
export async function addressOf(host: string): Promise<string> {
  return (await systemResolver.addressesOf(host))[0]!;
}

/** Told once of each host that is not found at first. */
export type OnUnknownHost = (host: string, error: Error) => void;

/** URLs with the addresses of their hosts, by what was written. A host without an answer stays what it is. */
export async function withAddresses(
  urls: readonly string[],
  onUnknownHost: OnUnknownHost,
): Promise<Map<string, string>> {
  const untilMs = performance.now() + WITHIN_MS;
  const resolve = async (text: string): Promise<[string, string]> => {
    const parsed = parseMemberUrl(text);
    // A socket of this machine has no host.
    if ("problem" in parsed || parsed.value.host === "") return [text, text];
    const { secure, host, port } = parsed.value;
    const address = await patientAddressOf(domainToASCII(host) || host, untilMs, onUnknownHost);
    return [text, `${secure ? "https" : "http"}://${address}:${port}`];
  };
  return new Map(await Promise.all([...new Set(urls)].map(resolve)));
}

async function patientAddressOf(host: string, untilMs: number, onUnknownHost: OnUnknownHost): Promise<string> {
  for (let tries = 0; performance.now() < untilMs; tries++) {
    try {
      return await addressOf(host);
    } catch (error) {
      if (tries === 0) onUnknownHost(host, error as Error);
      await after(AGAIN_MS);
    }
  }
  return host;
}

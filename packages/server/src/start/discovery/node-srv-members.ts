/**
 * Discovers the members of a new cluster from DNS SRV records, instead of --initial-cluster. The records have hosts but
 * no member names. So a member finds itself by its addresses, and names the others 0, 1, 2 and so on. Nothing depends
 * on those names.
 */
import { messageOf, StartError } from "@quorate/base";
import { type MemberUrl, parseUrls } from "@quorate/flags";
import { withAddresses } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import { type SrvDomain, type SrvLookup, type SrvRecord, srvName } from "@quorate/tls";
import type { Config } from "../../config/config.ts";

export type DiscoveryHost = { readonly lookup: SrvLookup; readonly logger: StructuredLogger };

/** @throws StartError `BadCluster` if DNS lists no members, or does not list this member. */
export async function discoverCluster(
  { name, initialAdvertisePeerUrls: own }: Pick<Config, "name" | "initialAdvertisePeerUrls">,
  domain: SrvDomain,
  { lookup, logger }: DiscoveryHost,
): Promise<Config["initialCluster"]> {
  const ask = async (isSecure: boolean): Promise<MemberUrl[]> =>
    (await lookup(srvName("etcd-server", domain, isSecure))).map((record) => urlOf(record, isSecure));
  const answers = await Promise.allSettled([ask(true), ask(false)]);
  const listed = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
  const faults = answers.flatMap((answer) => (answer.status === "rejected" ? [messageOf(answer.reason)] : []));
  if (listed.length === 0) throw new StartError("BadCluster", `error querying DNS SRV records: ${faults.join("; ")}`);
  // If the SRV records contain this member's advertised URLs literally, no host name needs resolving to find it.
  const isListed = own.every(({ text }) => listed.some((url) => url.text === text));
  const addresses = await withAddresses(isListed ? [] : [...own, ...listed].map(({ text }) => text), (host, error) =>
    logger.warn("cannot resolve the host of a peer URL yet", { host, error }),
  );
  const addressOf = ({ text }: MemberUrl): string => (addresses.get(text) ?? text).replace(/^.*:\/\//, "");
  const cluster = new Map<string, readonly MemberUrl[]>();
  const nextName = numbersBut(name);
  for (const url of listed) {
    const mine = own.find((one) => addressOf(one) === addressOf(url));
    if (mine !== undefined && mine.secure !== url.secure) {
      logger.warn("a record in DNS has another scheme than this member", { record: url.text, member: mine.text });
      continue;
    }
    const member = mine === undefined ? nextName() : name;
    cluster.set(member, [...(cluster.get(member) ?? []), url]);
    logger.info("got bootstrap from DNS for etcd-server", { node: `${member}=${url.text}` });
  }
  if (!cluster.has(name)) {
    throw new StartError("BadCluster", `cannot find local etcd member ${JSON.stringify(name)} in SRV records`);
  }
  return cluster;
}

/** Generates 0, 1, 2 and so on, skipping `taken`. */
function numbersBut(taken: string): () => string {
  let next = 0;
  return () => {
    if (`${next}` === taken) next++;
    return `${next++}`;
  };
}

function urlOf({ name, port }: SrvRecord, isSecure: boolean): MemberUrl {
  const urls = parseUrls(`${isSecure ? "https" : "http"}://${name.replace(/\.$/, "")}:${port}`);
  if ("problem" in urls) throw new StartError("BadCluster", urls.problem);
  return urls.value[0]!;
}

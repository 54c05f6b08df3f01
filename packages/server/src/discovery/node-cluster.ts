/**
 * The members of a new cluster as DNS lists them, in place of --initial-cluster. A record names a host and no member, so a member knows itself by its
 * own addresses, and gives the others numbers: nothing else hangs on a name.
 */
import { messageOf, StartError } from "@quorate/base";
import { type MemberUrl, parseUrls } from "@quorate/flags";
import { withAddresses } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import { type SrvDomain, type SrvLookup, type SrvRecord, srvName } from "@quorate/tls";
import type { Config } from "../config/config.ts";

/** What finding members needs. */
export type DiscoveryHost = { readonly lookup: SrvLookup; readonly logger: StructuredLogger };

/** @throws StartError `BadCluster` where DNS lists nobody, or not this member. */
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
  // A member that is listed as it advertises itself does not wait for the names of the others.
  const isListed = own.every(({ text }) => listed.some((url) => url.text === text));
  const addresses = await withAddresses(isListed ? [] : [...own, ...listed].map(({ text }) => text), (host, error) =>
    logger.warn("cannot resolve the host of a peer URL yet", { host, error }),
  );
  const placeOf = ({ text }: MemberUrl): string => (addresses.get(text) ?? text).replace(/^.*:\/\//, "");
  const cluster = new Map<string, readonly MemberUrl[]>();
  const nextName = numbersBut(name);
  for (const url of listed) {
    const mine = own.find((one) => placeOf(one) === placeOf(url));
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

/** 0, 1, 2 and so on, without a name that is taken. */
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

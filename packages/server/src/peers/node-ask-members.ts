/** Asks running members for their member list and their versions, before a new member joins them. */
import { idFromHex, StartError } from "@quorate/base";
import { type Addressee, type ClusterVersion, type VersionResponse, versionToJoin } from "@quorate/control";
import { type ClusterMember, isOlder, parseMembers } from "@quorate/machine";
import type { PeerClient } from "./node-peer-client.ts";

/** How long one member may take to answer. */
const ASK_TIMEOUT_MS = 10_000;
/**
 * The timeout for asking a peer whether a downgrade is in progress. The peer needs a quorum to answer, and there may be
 * no quorum until this member has started. So the timeout is short.
 */
const DOWNGRADE_TIMEOUT_MS = 3_000;

export type RunningCluster = { readonly clusterId: bigint; readonly members: readonly ClusterMember[] };

/**
 * Asks the peers for the member list. Returns the first valid response, trying the URLs in sorted order.
 * @throws StartError `JoinFailed`.
 */
export async function askMembers(client: PeerClient, urls: readonly string[]): Promise<RunningCluster> {
  for (const url of [...urls].sort()) {
    const reply = await client.ask({ method: "GET", url, path: "/members", timeoutMs: ASK_TIMEOUT_MS });
    if (reply?.status !== 200) continue;
    const clusterId = idFromHex(String(reply.headers["x-etcd-cluster-id"] ?? ""));
    const members = parseMembers(new TextDecoder().decode(reply.body));
    if (clusterId !== undefined && members !== undefined && members.length > 0) return { clusterId, members };
  }
  throw new StartError(
    "JoinFailed",
    `cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs`,
  );
}

export type MemberVersions = VersionResponse & { readonly isDiskLow: boolean };

/** Fetches a member's /version. */
export async function askVersion(
  client: PeerClient,
  peer: Addressee,
  timeoutMs: number,
  connectMs: number = timeoutMs,
): Promise<MemberVersions | undefined> {
  for (const url of peer.peerUrls) {
    const reply = await client.askPeer({ ...peer, peerUrls: [url] }, { path: "/version", timeoutMs, connectMs });
    if (reply?.status !== 200) continue;
    try {
      const { etcdserver, etcdcluster, disk } = JSON.parse(new TextDecoder().decode(reply.body)) as Record<
        string,
        unknown
      >;
      if (typeof etcdserver === "string" && typeof etcdcluster === "string")
        return { server: etcdserver, cluster: etcdcluster, isDiskLow: disk === "low" };
    } catch {
      // The response is not from an etcd member. Try the next URL.
    }
  }
  return undefined;
}

/**
 * Fetches a member's /version. If the member is newer than its cluster, also asks whether a downgrade is in progress.
 */
export async function askVersionAndDowngrade(
  client: PeerClient,
  peer: Addressee,
  timeoutMs: number,
  connectMs: number = timeoutMs,
): Promise<VersionResponse | undefined> {
  const versions = await askVersion(client, peer, timeoutMs, connectMs);
  if (versions === undefined || !isOlder(versions.cluster, versions.server)) return versions;
  const reply = await client.askPeer(peer, { path: "/downgrade/enabled", timeoutMs: DOWNGRADE_TIMEOUT_MS, connectMs });
  if (reply?.status !== 200) return versions;
  return { ...versions, isDowngrading: new TextDecoder().decode(reply.body).trim() !== "false" };
}

/**
 * Returns the version of a running cluster, or undefined if no member reports it.
 * @param by how error messages refer to the cluster.
 */
export async function askClusterVersion(
  client: PeerClient,
  others: readonly Addressee[],
  by: string,
  connectMs: number = ASK_TIMEOUT_MS,
): Promise<ClusterVersion | undefined> {
  const all = await Promise.all(others.map((peer) => askVersionAndDowngrade(client, peer, ASK_TIMEOUT_MS, connectMs)));
  const responses = all.filter((response) => response !== undefined);
  return versionToJoin(responses, by);
}

/** Asks running members for their member list and their versions, before a new member joins them. */
import { idFromHex, StartError } from "@quorate/base";
import { type Addressee, runningClusterVersion, type VersionResponse } from "@quorate/control";
import { type ClusterMember, parseMembers } from "@quorate/machine";
import type { PeerClient } from "../peers/node-peer-client.ts";

/** How long one member may take to answer. */
const ASK_TIMEOUT_MS = 10_000;

export type RunningCluster = { readonly clusterId: bigint; readonly members: readonly ClusterMember[] };

/** Returns the first valid response, trying the URLs in sorted order. @throws StartError `JoinFailed`. */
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
      // Not an etcd member.
    }
  }
  return undefined;
}

/** The version of a running cluster, or undefined if no member reports it. */
export async function askClusterVersion(
  client: PeerClient,
  others: readonly Addressee[],
  connectMs: number = ASK_TIMEOUT_MS,
): Promise<string | undefined> {
  const answers = await Promise.all(others.map((peer) => askVersion(client, peer, ASK_TIMEOUT_MS, connectMs)));
  return runningClusterVersion(answers.filter((answer) => answer !== undefined));
}

/**
 * Works out the members of the cluster that this member bootstraps or joins. The inputs are the flags, and the member
 * list of a running cluster. This module does no I/O. Callers write no data until they have a plan.
 */

import { StartError } from "@quorate/base";
import { textsOf } from "@quorate/flags";
import { bootstrapMemberId, type ClusterMember, clusterId, newMember, type Sha1 } from "@quorate/machine";
import type { Config } from "../config/config.ts";

/** The flags that describe a cluster. */
export type ClusterFlags = Pick<Config, "name" | "initialCluster" | "initialClusterToken" | "initialAdvertisePeerUrls">;

export type ClusterPlan = {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** The members, sorted by ascending ID. */
  readonly members: readonly ClusterMember[];
};

/** Maps a URL to the form in which it is compared: unchanged, or with its host resolved. */
export type UrlNormalizer = (url: string) => string;

export const asWritten: UrlNormalizer = (url) => url;

/**
 * Plans a new cluster.
 * @throws StartError `BadCluster`.
 */
export function planNewCluster(flags: ClusterFlags, sha1: Sha1): ClusterPlan {
  const members: ClusterMember[] = [];
  let own: ClusterMember | undefined;
  for (const [name, urls] of flags.initialCluster) {
    const peerUrls = textsOf(urls).sort();
    const id = bootstrapMemberId(peerUrls, flags.initialClusterToken, sha1);
    if (members.some((other) => other.id === id)) {
      throw new StartError(
        "BadCluster",
        `member exists with identical ID ${id.toString(16)}: --initial-cluster has the same URLs twice`,
      );
    }
    const member = newMember({ id, peerUrls });
    members.push(member);
    if (name === flags.name) own = member;
  }
  checkUrlsDiffer(members);
  members.sort(byId);
  if (own === undefined) throw noLocalName(flags);
  return {
    id: own.id,
    clusterId: clusterId(
      members.map(({ id }) => id),
      sha1,
    ),
    members,
  };
}

/**
 * Plans how to join a running cluster. The member IDs come from that cluster, and the names come from the flags. This
 * member's advertised URLs are not checked, because the cluster already received its URLs through MemberAdd.
 * @throws StartError `JoinFailed`, `BadCluster`.
 */
export function planJoin(
  flags: Pick<ClusterFlags, "name" | "initialCluster">,
  running: { readonly clusterId: bigint; readonly members: readonly ClusterMember[] },
  normalize: UrlNormalizer = asWritten,
): ClusterPlan {
  const { members } = running;
  if (members.length !== flags.initialCluster.size) {
    throw new StartError(
      "JoinFailed",
      `error validating peerURLs: member count is unequal: the cluster has ${members.length} members, --initial-cluster has ${flags.initialCluster.size}`,
    );
  }
  const byUrls = new Map(members.map((member) => [urlSet(member.peerUrls, normalize), member]));
  if (byUrls.size < members.length) {
    throw new StartError("JoinFailed", "error validating peerURLs: those of two members lead to the same address");
  }
  let own: ClusterMember | undefined;
  for (const [name, urls] of flags.initialCluster) {
    const member = byUrls.get(urlSet(textsOf(urls), normalize));
    if (member === undefined) {
      throw new StartError(
        "JoinFailed",
        `error validating peerURLs: unmatched member while checking PeerURLs: no member of the cluster has the URLs ${textsOf(urls).join(",")} of ${name}`,
      );
    }
    if (name === flags.name) own = member;
  }
  if (own === undefined) throw noLocalName(flags);
  return { id: own.id, clusterId: running.clusterId, members: [...members].sort(byId) };
}

/**
 * Checks that --initial-cluster lists this member's advertised URLs.
 * @throws StartError `BadCluster`.
 */
export function checkOwnUrls(flags: ClusterFlags, normalize: UrlNormalizer = asWritten): void {
  const { name, initialCluster, initialAdvertisePeerUrls } = flags;
  const listed = initialCluster.get(name);
  if (listed === undefined) throw noLocalName(flags);
  const urls = textsOf(listed);
  const own = textsOf(initialAdvertisePeerUrls);
  if (urlSet(urls, normalize) === urlSet(own, normalize)) return;
  throw new StartError(
    "BadCluster",
    `--initial-cluster has ${name}=${urls.join(",")} but --initial-advertise-peer-urls has ${own.join(",")}`,
  );
}

function checkUrlsDiffer(members: readonly ClusterMember[]): void {
  const seen = new Set<string>();
  for (const { peerUrls } of members) {
    for (const url of peerUrls) {
      if (seen.has(url)) throw new StartError("BadCluster", `--initial-cluster has duplicate urls: ${url}`);
      seen.add(url);
    }
  }
}

function noLocalName({ name }: Pick<ClusterFlags, "name">): StartError {
  return new StartError("BadCluster", `couldn't find local name "${name}" in the initial cluster configuration`);
}

function urlSet(urls: readonly string[], normalize: UrlNormalizer): string {
  return urls.map(normalize).sort().join(",");
}

/** Whether every URL set in `some` appears literally in `others`, so that no host name needs resolving. */
export function areWrittenAlike(some: readonly (readonly string[])[], others: readonly (readonly string[])[]): boolean {
  const known = new Set(others.map((urls) => urlSet(urls, asWritten)));
  return some.every((urls) => known.has(urlSet(urls, asWritten)));
}

function byId(a: ClusterMember, b: ClusterMember): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}

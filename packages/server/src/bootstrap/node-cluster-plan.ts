/** Plans of clusters whose URLs name hosts: names are looked up where the same URL is written in two ways, and only there. */

import { textsOf } from "@quorate/flags";
import { type OnUnknownHost, withAddresses } from "@quorate/http";
import type { Sha1 } from "@quorate/machine";
import type { RunningCluster } from "./node-join.ts";
import {
  areWrittenAlike,
  asWritten,
  type ClusterFlags,
  type ClusterPlan,
  checkOwnUrls,
  planJoin,
  planNewCluster,
  type StandIn,
} from "./plan.ts";

/** A cluster that begins now, and knows this member by what it advertises. @throws StartError `BadCluster`. */
export async function planFirstStart(
  flags: ClusterFlags,
  sha1: Sha1,
  onUnknownHost: OnUnknownHost,
): Promise<ClusterPlan> {
  const listed = textsOf(flags.initialCluster.get(flags.name) ?? []);
  checkOwnUrls(flags, await standIn([listed], [textsOf(flags.initialAdvertisePeerUrls)], onUnknownHost));
  return planNewCluster(flags, sha1);
}

/** See `planJoin`. @throws StartError `JoinFailed`, `BadCluster`. */
export async function planJoining(
  flags: ClusterFlags,
  running: RunningCluster,
  onUnknownHost: OnUnknownHost,
): Promise<ClusterPlan> {
  const listed = [...flags.initialCluster.values()].map(textsOf);
  const known = running.members.map(({ peerUrls }) => peerUrls);
  return planJoin(flags, running, await standIn(listed, known, onUnknownHost));
}

type UrlSets = readonly (readonly string[])[];

/** How sets of URLs are compared that should be the same. */
async function standIn(some: UrlSets, others: UrlSets, onUnknownHost: OnUnknownHost): Promise<StandIn> {
  const [urls, otherUrls] = [some.flat(), others.flat()];
  // Where the numbers differ no address helps.
  if (urls.length !== otherUrls.length || areWrittenAlike(some, others)) return asWritten;
  // A URL that both sides have needs no address, and its member may be down.
  const unmatched = [...urls, ...otherUrls].filter((url) => !urls.includes(url) || !otherUrls.includes(url));
  const addresses = await withAddresses(unmatched, onUnknownHost);
  return (url) => addresses.get(url) ?? url;
}

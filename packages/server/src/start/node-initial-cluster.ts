/**
 * Determines a new member's initial cluster. This involves comparing lists of peer URLs, which may contain host names.
 * The URLs are first compared as text, and host names are resolved only if that comparison fails.
 */

import { textsOf } from "@quorate/flags";
import { type OnUnknownHost, withAddresses } from "@quorate/http";
import type { Sha1 } from "@quorate/machine";
import type { RunningCluster } from "../peers/node-ask-members.ts";
import {
  areWrittenAlike,
  asWritten,
  type ClusterFlags,
  type ClusterPlan,
  checkOwnUrls,
  planJoin,
  planNewCluster,
  type UrlNormalizer,
} from "./initial-cluster.ts";

/**
 * Plans a new cluster, which must list this member's advertised URLs.
 * @throws StartError `BadCluster`.
 */
export async function planFirstStart(
  flags: ClusterFlags,
  sha1: Sha1,
  onUnknownHost: OnUnknownHost,
): Promise<ClusterPlan> {
  const listed = textsOf(flags.initialCluster.get(flags.name) ?? []);
  checkOwnUrls(flags, await normalizerFor([listed], [textsOf(flags.initialAdvertisePeerUrls)], onUnknownHost));
  return planNewCluster(flags, sha1);
}

/**
 * See `planJoin`.
 * @throws StartError `JoinFailed`, `BadCluster`.
 */
export async function planJoining(
  flags: ClusterFlags,
  running: RunningCluster,
  onUnknownHost: OnUnknownHost,
): Promise<ClusterPlan> {
  const listed = [...flags.initialCluster.values()].map(textsOf);
  const known = running.members.map(({ peerUrls }) => peerUrls);
  return planJoin(flags, running, await normalizerFor(listed, known, onUnknownHost));
}

type UrlSets = readonly (readonly string[])[];

/** Chooses how to compare sets of URLs that should be equal. */
async function normalizerFor(some: UrlSets, others: UrlSets, onUnknownHost: OnUnknownHost): Promise<UrlNormalizer> {
  const [urls, otherUrls] = [some.flat(), others.flat()];
  // If the counts differ, resolving cannot help.
  if (urls.length !== otherUrls.length || areWrittenAlike(some, others)) return asWritten;
  // Resolve only the URLs that one side lacks. A URL on both sides already matches, and its host may be down.
  const unmatched = [...urls, ...otherUrls].filter((url) => !urls.includes(url) || !otherUrls.includes(url));
  const addresses = await withAddresses(unmatched, onUnknownHost);
  return (url) => addresses.get(url) ?? url;
}

/**
 * Gathers the facts from which `WriterAdmission` decides whether a cluster may be backed up, and describes its verdict
 * for the operator. This file writes nothing.
 */
import { hasCode, idToHex } from "@quorate/base";
import type { Client } from "@quorate/client";
import { currentHistories, type ObservedCluster, type WriterVerdict } from "@quorate/control";
import { fingerprintOf, NO_FINGERPRINT, shapeFingerprintOf } from "../folder/block.ts";
import type { Catalog } from "../folder/catalog.ts";
import { describeDoubt } from "../folder/describe.ts";
import { changesOf } from "./node-follower.ts";
import { findLogEnd } from "./node-log-end.ts";
import { isCompacted, observeCluster } from "./probe.ts";

type Refusal = Exclude<WriterVerdict, { readonly kind: "continue" | "begin" }>;

/** The timeout for fetching a revision from the cluster to compare it with the backup. A timeout leads to a retry. */
const COMPARE_MS = 60_000;
const IF_STALE =
  "If this cluster was restored from an old copy of the backup, it lacks the later writes: restore it from the current files";

/**
 * Reads the cluster's IDs and revision. Also compares the cluster with each of the backups in `histories`, and sets
 * `matches` to the name of the first backup whose last saved change is in the cluster.
 */
export async function observeFor(
  histories: readonly Catalog[],
  client: Client,
  signal: AbortSignal,
): Promise<ObservedCluster> {
  const cluster = await observeCluster(client, signal);
  for (const catalog of histories) {
    // In an encrypted backup, a change's checksum omits the content of keys and values, so another cluster could match
    // by chance. An encrypted backup is therefore compared only as a last resort, when its `backup.json` is lost.
    const isComparable = catalog.isAnonymous === true || catalog.recipients === undefined;
    const isPossible = isComparable && catalog.lastRevision <= cluster.revision;
    if (isPossible && (await hasLastChange(catalog, client, signal))) return { ...cluster, matches: catalog.history };
  }
  return cluster;
}

async function hasLastChange(catalog: Catalog, client: Client, stop: AbortSignal): Promise<boolean> {
  const { end } = await findLogEnd(catalog, () => {});
  if (end === undefined || end.fingerprint === NO_FINGERPRINT) return false;
  if (await isCompacted(client, end.revision - 1, stop)) return false;
  const signal = AbortSignal.any([stop, AbortSignal.timeout(COMPARE_MS)]);
  try {
    for await (const batch of client.watch({ prefix: "", fromRevision: end.revision, signal }).batches()) {
      const [change] = changesOf(batch, 0);
      if (change === undefined) continue;
      const fingerprint = catalog.recipients === undefined ? fingerprintOf(change) : shapeFingerprintOf(change);
      return change.revision === end.revision && fingerprint === end.fingerprint;
    }
  } catch (error) {
    if (hasCode(error, "Compacted")) return false;
    throw error;
  }
  throw new Error(`the cluster has not sent revision ${end.revision}`);
}

/** Returns a message if the cluster's IDs or revision show that `saved` is not this cluster's backup. */
export function describeMismatch(cluster: ObservedCluster, saved: Catalog): string | undefined {
  const other = `${saved.dir} holds the backup of another cluster: the cluster`;
  if (saved.isAnonymous === true) return `${saved.dir} has lost the record of its cluster`;
  if (cluster.clusterId && saved.clusterId && cluster.clusterId !== saved.clusterId)
    return `${other}'s id is ${idToHex(cluster.clusterId)}, not ${idToHex(saved.clusterId)}`;
  if (cluster.historyId && saved.historyId && cluster.historyId !== saved.historyId)
    return `${other}'s history ID is ${idToHex(cluster.historyId)}, not ${idToHex(saved.historyId)}`;
  if (cluster.revision >= saved.lastRevision) return undefined;
  return `${other} is at revision ${cluster.revision}, but ${saved.lastRevision} has been saved`;
}

export function describeRefusal(refusal: Refusal, newest: Catalog): string {
  const advice = `back it up to a new location, or give this one to it with ${describeTakeOver(newest)}`;
  switch (refusal.kind) {
    case "fork":
      return `this cluster is a fork, and is not saved: the cluster of series ${refusal.original} has answered since this copy was made. ${IF_STALE}. To keep it as it is, ${advice}`;
    case "dismissed":
      return `this cluster is a fork, and is not saved: the backup was given to another cluster. ${IF_STALE}. To keep it as it is, ${advice}`;
    case "unrelated":
      return `Check the endpoints. If the cluster has moved, ${advice}.`;
    case "empty":
      return `The cluster seems to have started without its data. Restore it. To keep it as it is, ${advice}.`;
  }
}

/**
 * Returns the warning for a location to which several clusters have written. The operator can either restore another
 * cluster's series of files, or give the location to this cluster with --take-over.
 * @param own The name of this cluster's series.
 */
export function describeContest(own: string | undefined, histories: readonly Catalog[]): string {
  const current = currentHistories(histories);
  const rivals = histories.filter((one) => one.history === own || current.includes(one));
  const others = rivals.flatMap(({ history }) => (history === own ? [] : history)).join(" or ");
  return (
    `${describeDoubt(rivals, "nothing is deleted until you choose one")}; this cluster's is ${own}. ` +
    `${IF_STALE}, with --restore-history ${others}. ` +
    `Once the right cluster runs, start its backup with ${describeTakeOver(histories[0]!)}`
  );
}

/**
 * Formats the --take-over flag with a warning. Every message that recommends the flag must say what the flag deletes.
 */
function describeTakeOver({ history }: Catalog): string {
  return `--take-over ${history}, which deletes all existing series after the retention, even if they have newer data`;
}

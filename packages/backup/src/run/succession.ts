/**
 * Decides whether a cluster whose history is not that of the backup may begin a new one beside it. The newest history
 * is the one that a recovery uses, so a stranger, or a cluster that has lost its data, must not get one.
 */
import type { Catalog } from "../folder/catalog.ts";

export type ObservedCluster = {
  /** 0 if a proxy has left it out. */
  readonly clusterId: bigint;
  readonly revision: number;
  readonly peerUrls: readonly string[];
  /** Undefined beside etcd or an earlier release. */
  readonly history: { readonly id: bigint; readonly hasStartedEmpty: boolean } | undefined;
  /** This process has saved an earlier history through the same endpoints. */
  readonly isAtSameEndpoints: boolean;
};

export type Succession = "successor" | "stranger" | "empty";

/** @param histories those of the backup. */
export function judgeSuccession(cluster: ObservedCluster, histories: readonly Catalog[]): Succession {
  const { clusterId, revision, peerUrls, history } = cluster;
  if (history !== undefined && histories.some(({ historyId }) => historyId === history.id)) return "successor";
  const isRelated = (known: Catalog): boolean =>
    (clusterId !== 0n && known.clusterId === clusterId) || peerUrls.some((url) => known.peerUrls?.includes(url));
  if (!cluster.isAtSameEndpoints && !histories.some(isRelated)) return "stranger";
  const firsts = histories.flatMap(({ ranges }) => ranges[0]?.first ?? []);
  if (firsts.length === 0) return "successor";
  // etcd does not say how it began. If it is before all that the backup has, it was not restored from it.
  const hasStartedEmpty = history?.hasStartedEmpty ?? revision < Math.min(...firsts);
  return hasStartedEmpty ? "empty" : "successor";
}

export const ADVICE: Readonly<Record<Exclude<Succession, "successor">, string>> = {
  stranger: "Check the endpoints. If the cluster has moved, back it up to a new location.",
  empty: "The cluster seems to have started without its data. Restore it, or back it up to a new location.",
};

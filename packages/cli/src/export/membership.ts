/**
 * Computes a cluster's members and version, and detects read replicas. The backend may be behind the raft log, so the
 * log's entries are taken into account too.
 */
import type { MemoryBackend } from "@quorate/base";
import { type ClusterMember, decodeMembershipEntry, isV2Request, openMachine } from "@quorate/machine";
import { decodeInternalRaftRequest, type Entry, EntryType } from "@quorate/proto";

/**
 * Returns an error message if the backend, or the log after the last raft snapshot, mentions a read replica. etcd
 * cannot start from such data. A removal that is only in the log does not help, because it may never be committed.
 */
export function replicaObstacle(rows: MemoryBackend, entries: readonly Entry[]): string | undefined {
  const hasReplicas = clusterAfter(rows, []).members.some(({ isReplica }) => isReplica);
  if (!hasReplicas && entries.every(({ type }) => type !== EntryType.EntryConfChangeV2)) return undefined;
  return (
    "this member's data lists read replicas, which etcd does not support: start the member, remove " +
    "any that are left with `quorate member remove`, stop it with SIGTERM, and export again\n" +
    "If the cluster cannot start, make a new one without replicas, and export that: " +
    "`quorate snapshot restore DATA-DIR/member/snap/db --skip-hash-check --data-dir NEW`"
  );
}

export type Membership = { readonly members: readonly ClusterMember[]; readonly version: string | undefined };

/**
 * Returns the members and the cluster version after applying `entries`.
 * @param rows the backend's buckets that describe the cluster. They are modified.
 * @param entries the log entries that the backend has not applied yet.
 */
export function clusterAfter(rows: MemoryBackend, entries: readonly Entry[]): Membership {
  const machine = openMachine(rows, { maxLearners: Number.MAX_SAFE_INTEGER });
  const options = { isWanted: () => false, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };
  for (const entry of entries) {
    const { type, data } = entry;
    if (data === undefined || data.length === 0) continue;
    const index = machine.appliedIndex + 1;
    const change = decodeMembershipEntry(entry);
    if (change !== undefined) machine.applyConfChange(index, change);
    else if (type === EntryType.EntryNormal && isAboutCluster(data)) machine.apply({ index, data }, options);
  }
  const { cluster } = machine.parts;
  return { members: cluster.list(), version: cluster.version };
}

/**
 * Returns true if an entry may set a member's attributes or the cluster version. etcd 3.5 uses v2 requests for both.
 */
function isAboutCluster(data: Uint8Array): boolean {
  if (isV2Request(data)) return true;
  const kind = decodeInternalRaftRequest(data).body?.kind;
  return kind === "clusterMemberAttrSet" || kind === "clusterVersionSet";
}

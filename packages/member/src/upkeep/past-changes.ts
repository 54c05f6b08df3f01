/**
 * Checks at startup whether the log after the last snapshot has entries that etcd or an older release must not replay.
 */
import { decodeMembershipEntry, type Machine } from "@quorate/machine";
import {
  ConfChangeType,
  type Entry,
  EntryType,
  encodeInternalRaftRequest,
  newInternalRaftRequest,
  type SnapshotMetadata,
} from "@quorate/proto";
import type { MemberStart } from "../member-options.ts";

/**
 * The last bytes of the entry that ends a downgrade. Comparing them saves decoding the whole log. If another entry
 * happens to end with the same bytes, that only causes an unnecessary snapshot.
 */
const DOWNGRADE_END = encodeInternalRaftRequest(
  newInternalRaftRequest({ body: { kind: "downgradeInfoSet", value: { enabled: false, ver: "" } } }),
);

/** @param entries the log entries after the last snapshot. */
export function pastChanges(
  machine: Machine,
  snapshot: SnapshotMetadata | undefined,
  entries: readonly Entry[],
): Pick<MemberStart, "needsSnapshot" | "replicaFormatIndex"> {
  const changes = entries.filter(({ type, index }) => type !== EntryType.EntryNormal && index <= machine.appliedIndex);
  const replicaFormatIndex = changes.findLast(({ type }) => type === EntryType.EntryConfChangeV2)?.index ?? 0;
  const learners = snapshot?.confState.learners ?? [];
  const mayHaveRemovedReplica = changes
    .map(decodeMembershipEntry)
    .some((change) => change?.type === ConfChangeType.ConfChangeRemoveNode && learners.includes(change.nodeId));
  const mayHaveDowngraded = machine.parts.cluster.downgradeTo !== undefined || entries.some(endsDowngrade);
  return { needsSnapshot: mayHaveDowngraded || mayHaveRemovedReplica || replicaFormatIndex > 0, replicaFormatIndex };
}

function endsDowngrade({ data }: Entry): boolean {
  return data !== undefined && DOWNGRADE_END.every((byte, i) => data[data.length - DOWNGRADE_END.length + i] === byte);
}

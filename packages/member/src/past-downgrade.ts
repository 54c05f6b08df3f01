/** Finds out at a start whether the cluster version may have fallen since the last raft snapshot. */
import type { Machine } from "@quorate/machine";
import { type Entry, encodeInternalRaftRequest, newInternalRaftRequest } from "@quorate/proto";

/**
 * The entry that ends a downgrade has these bytes after its header. Comparing them saves decoding the whole log, and a
 * value that happens to end alike only costs one snapshot.
 */
const DOWNGRADE_END = encodeInternalRaftRequest(
  newInternalRaftRequest({ body: { kind: "downgradeInfoSet", value: { enabled: false, ver: "" } } }),
);

/** @param entries Those after the last snapshot. */
export function mayHaveDowngraded(machine: Machine, entries: readonly Entry[]): boolean {
  return machine.parts.cluster.downgradeTo !== undefined || entries.some(endsDowngrade);
}

function endsDowngrade({ data }: Entry): boolean {
  return data !== undefined && DOWNGRADE_END.every((byte, i) => data[data.length - DOWNGRADE_END.length + i] === byte);
}

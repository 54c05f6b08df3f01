/** Computes the membership that a log describes, without applying its entries. */
import { ConfChangeType, type Entry, type Snapshot } from "@quorate/proto";
import { confChangeOfEntry } from "@quorate/raft";

type Membership<Ids> = { readonly voters: Ids; readonly learners: Ids };

/** Returns the membership after all configuration changes among `entries`. */
export function membershipAfter(
  before: Membership<Iterable<bigint>> | undefined,
  entries: readonly Entry[],
): Membership<ReadonlySet<bigint>> {
  const voters = new Set(before?.voters);
  const learners = new Set(before?.learners);
  for (const entry of entries) {
    const found = confChangeOfEntry(entry);
    if (found === undefined) continue;
    for (const { type, nodeId } of found.kind === "v1" ? [found.change] : found.change.changes) {
      if (type === ConfChangeType.ConfChangeUpdateNode) continue;
      voters.delete(nodeId);
      learners.delete(nodeId);
      if (type === ConfChangeType.ConfChangeAddNode) voters.add(nodeId);
      if (type === ConfChangeType.ConfChangeAddLearnerNode) learners.add(nodeId);
    }
  }
  return { voters, learners };
}

/** Returns the voters as of the entry at `index`. */
export function votersInLog(
  { snapshot, entries }: { readonly snapshot: Snapshot | undefined; readonly entries: readonly Entry[] },
  index: number,
): ReadonlySet<bigint> {
  const counted = entries.filter((entry) => entry.index <= index);
  return membershipAfter(snapshot?.metadata.confState, counted).voters;
}

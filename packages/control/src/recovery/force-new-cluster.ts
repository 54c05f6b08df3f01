/**
 * Implements --force-new-cluster, which lets a member continue alone after its cluster has lost its quorum for good.
 *
 * The member keeps its whole log, as a new leader would. The commit index on disk lags, so the entries after that index
 * may include acknowledged writes. The member then appends configuration changes that remove every other member and set
 * its own peer URLs.
 *
 * Divergence: etcd drops the entries after the stored commit index, and keeps the old peer URLs.
 */
import { encodeContext, encodeMember, newMember } from "@quorate/machine";
import { ConfChangeType, type ConfState, type Entry, type HardState, newConfChange, newEntry } from "@quorate/proto";
import { encodeConfChange } from "@quorate/raft";
import { membershipAfter } from "../start/log-membership.ts";

export type ForcedLog = {
  /** The whole log, including `added`. */
  readonly entries: readonly Entry[];
  /** The new entries, which the caller must save. */
  readonly added: readonly Entry[];
  readonly hardState: HardState;
};

export type ForceNewClusterInput = {
  readonly id: bigint;
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** The configuration at `appliedIndex`. */
  readonly confState: ConfState;
  readonly appliedIndex: number;
  /** Where the log begins when `entries` is empty. */
  readonly snapshotIndex: number;
  /** This member's new peer URLs, at which later members will reach it. Undefined keeps the stored URLs. */
  readonly peerUrls?: readonly string[] | undefined;
};

export function forceNewCluster(input: ForceNewClusterInput): ForcedLog {
  const { id, entries, hardState, appliedIndex, snapshotIndex } = input;
  const last = entries[entries.length - 1]?.index ?? 0;
  const commit = Math.max(last, hardState.commit, appliedIndex, snapshotIndex);
  const unapplied = entries.filter(({ index }) => index > appliedIndex);
  const { voters, learners } = membershipAfter(input.confState, unapplied);
  const changes = [...voters, ...learners]
    .filter((other) => other !== id)
    .map((other) => newConfChange({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: other }));
  // If this member is a learner, promote it before removing the others, because raft refuses to remove the last voter.
  if (!voters.has(id)) {
    const context = encodeContext({ member: newMember({ id }), isPromote: true });
    changes.unshift(newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: id, context }));
  }
  // The URLs are updated after the removals, because a lost member may have had the same address.
  if (input.peerUrls !== undefined) {
    const context = encodeMember(newMember({ id, peerUrls: [...input.peerUrls].sort() }));
    changes.push(newConfChange({ type: ConfChangeType.ConfChangeUpdateNode, nodeId: id, context }));
  }
  const added = changes.map((change, i) =>
    newEntry({ ...encodeConfChange({ kind: "v1", change }), term: hardState.term, index: commit + 1 + i }),
  );
  return {
    entries: [...entries, ...added],
    added,
    hardState: { ...hardState, vote: id, commit: commit + added.length },
  };
}

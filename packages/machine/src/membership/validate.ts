/**
 * Validates membership changes, without changing any state. `checkChange` runs when a change is applied, and uses only
 * replicated state, so every member reaches the same result. The other checks run only on the proposing member.
 */
import { parseMemberUrl, unreachable } from "@quorate/base";
import { type ConfChange, ConfChangeType } from "@quorate/proto";
import { MachineError, type MachineErrorCode } from "../errors.ts";
import { type ClusterMember, type ConfChangeContext, decodeContext, isStarted } from "./member.ts";

export type MembersView = {
  readonly members: ReadonlyMap<bigint, ClusterMember>;
  readonly removed: ReadonlySet<bigint>;
  readonly maxLearners: number;
};

/** A valid change, or the reason why the change is rejected. */
export type CheckedChange =
  | { readonly kind: "add"; readonly member: ClusterMember }
  | { readonly kind: "promote"; readonly member: ClusterMember }
  | { readonly kind: "update"; readonly member: ClusterMember; readonly peerUrls: readonly string[] }
  | { readonly kind: "remove"; readonly member: ClusterMember }
  | { readonly kind: "rejected"; readonly code: MachineErrorCode };

export function checkChange(view: MembersView, change: ConfChange): CheckedChange {
  const id = change.nodeId;
  if (id === 0n || view.removed.has(id)) return rejected("MemberNotFound");
  const member = view.members.get(id);
  switch (change.type) {
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode:
      return checkAdd(view, change, member);
    case ConfChangeType.ConfChangeRemoveNode:
      return member === undefined ? rejected("MemberNotFound") : { kind: "remove", member };
    case ConfChangeType.ConfChangeUpdateNode:
      return checkUpdate(view, change, member);
    default:
      return unreachable(change.type);
  }
}

function checkAdd(view: MembersView, change: ConfChange, known: ClusterMember | undefined): CheckedChange {
  const context = contextOf(change);
  if (context === undefined) return rejected("MemberBadURLs");
  if (context.isPromote) {
    if (known === undefined) return rejected("MemberNotFound");
    return known.isLearner ? { kind: "promote", member: known } : rejected("MemberNotLearner");
  }
  if (known !== undefined) return rejected("MemberExist");
  const isLearner = change.type === ConfChangeType.ConfChangeAddLearnerNode;
  if (sharesUrl(view, context.member)) return rejected("PeerURLExist");
  if (isLearner && !hasLearnerSlot(view, context)) return rejected("TooManyLearners");
  return { kind: "add", member: { ...context.member, isLearner } };
}

/**
 * Returns true if the limit on learners allows this addition. For a change in etcd's format, existing read replicas
 * count as learners, because etcd and older releases may apply the same change and must reach the same result.
 */
function hasLearnerSlot({ members, maxLearners }: MembersView, { member, replicaFormat }: ConfChangeContext): boolean {
  const counts = ({ isLearner, isReplica }: ClusterMember): boolean =>
    isLearner && (replicaFormat === undefined || isReplica !== true);
  return member.isReplica === true || [...members.values()].filter(counts).length < maxLearners;
}

function checkUpdate(view: MembersView, change: ConfChange, known: ClusterMember | undefined): CheckedChange {
  if (known === undefined) return rejected("MemberNotFound");
  const context = contextOf(change);
  if (context === undefined) return rejected("MemberBadURLs");
  if (sharesUrl(view, context.member)) return rejected("PeerURLExist");
  return { kind: "update", member: known, peerUrls: context.member.peerUrls };
}

/**
 * Decodes a change's context. Returns undefined if the context is not valid JSON or names a different member. The
 * caller then rejects the change. Divergence: such a context crashes etcd.
 */
function contextOf(change: ConfChange): ConfChangeContext | undefined {
  const context = change.context === undefined ? undefined : decodeContext(change.context);
  return context?.member.id === change.nodeId ? context : undefined;
}

function sharesUrl(view: MembersView, { id, peerUrls }: ClusterMember): boolean {
  for (const other of view.members.values()) {
    if (other.id !== id && other.peerUrls.some((url) => peerUrls.includes(url))) return true;
  }
  return false;
}

function rejected(code: MachineErrorCode): CheckedChange {
  return { kind: "rejected", code };
}

/** etcd's strict reconfiguration check: true if the started voters still form a quorum after a voter is added. */
export function mayAddVoter(members: Iterable<ClusterMember>): boolean {
  const { voters, started } = countVoters(members);
  // Exempt a cluster of one. It could never pass this check, because the second member cannot start until it is added.
  if (started === 1 && voters === 1) return true;
  return started >= quorum(voters + 1);
}

/**
 * etcd's strict reconfiguration check: true if the started voters still form a quorum after a learner is promoted. The
 * learner counts as started, because a separate check ensures that it has caught up with the leader.
 */
export function mayPromote(members: Iterable<ClusterMember>): boolean {
  const { voters, started } = countVoters(members);
  return started + 1 >= quorum(voters + 1);
}

/** etcd's strict reconfiguration check: true if the started voters still form a quorum after this voter is removed. */
export function mayRemove(members: Iterable<ClusterMember>, id: bigint): boolean {
  const { voters, started } = countVoters([...members].filter((member) => member.id !== id));
  return started >= quorum(voters);
}

function countVoters(members: Iterable<ClusterMember>): { readonly voters: number; readonly started: number } {
  let voters = 0;
  let started = 0;
  for (const member of members) {
    if (member.isLearner) continue;
    voters++;
    if (isStarted(member)) started++;
  }
  return { voters, started };
}

function quorum(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Validates a new member's peer URLs, and returns them sorted and in etcd's normal form.
 * @throws MachineError `MemberBadURLs`.
 */
export function checkPeerUrls(urls: readonly string[]): string[] {
  if (urls.length === 0) throw new MachineError("MemberBadURLs");
  const texts = urls.map((url) => {
    const parsed = parseMemberUrl(url.trim());
    if ("problem" in parsed) throw new MachineError("MemberBadURLs");
    return parsed.value.text;
  });
  return texts.sort();
}

/**
 * Chooses the next step in shrinking a set of numbered members, such as the pods of a StatefulSet. The choice depends
 * only on the cluster's current state, so an interrupted run can simply be restarted. Members whose names do not belong
 * to the set are never removed.
 *
 * Stopping the surplus members, or removing them in the order of their numbers, could cost the quorum. So all voters
 * that stay must be healthy, the leadership moves to one of them first, and members that are down are removed before
 * the others.
 */
import { assert } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";

type Listed = Pick<ClusterMember, "id" | "name" | "peerUrls" | "isLearner" | "isReplica">;

/** The desired set of members. Those named `NAME-0` to `NAME-(size - 1)` stay, and higher numbers are removed. */
export type MemberSet = {
  readonly name: string;
  readonly size: number;
  /** If this is set, only read replicas belong to the set. */
  readonly ofReplicas?: boolean;
};

export type ShrinkView<M> = {
  /** The list comes from a linearizable read. */
  readonly members: readonly M[];
  /** These members have just responded, and have a leader. */
  readonly healthy: ReadonlySet<bigint>;
  readonly leader: bigint | undefined;
};

export type ShrinkStep<M> =
  | { readonly kind: "done" }
  | { readonly kind: "refuse"; readonly reason: string }
  | { readonly kind: "transfer"; readonly to: M }
  | { readonly kind: "remove"; readonly member: M; readonly through: M };

/** Builds the view from the statuses of the responding members. Returns undefined if the leader has not responded. */
export function shrinkViewOf<M>(
  members: readonly M[],
  statuses: readonly { readonly memberId: bigint; readonly leader: bigint | undefined }[],
): ShrinkView<M> | undefined {
  const leader = statuses.find((status) => status.leader === status.memberId)?.memberId;
  const healthy = statuses.filter((status) => status.leader !== undefined).map(({ memberId }) => memberId);
  return leader === undefined ? undefined : { members, leader, healthy: new Set(healthy) };
}

export function surplusOf<M extends Listed>(set: MemberSet, members: readonly M[]): M[] {
  const candidates = set.ofReplicas ? members.filter(({ isReplica }) => isReplica) : members;
  return candidates.filter((member) => (ordinalOf(set, member) ?? -1) >= set.size);
}

export function nextShrinkStep<M extends Listed>(set: MemberSet, view: ShrinkView<M>): ShrinkStep<M> {
  const { members, healthy, leader } = view;
  const surplus = surplusOf(set, members);
  // Remove unhealthy members first. While they count as voters, the quorum may need the healthy surplus members.
  const member = surplus.find(({ id }) => !healthy.has(id)) ?? surplus[0];
  if (member === undefined) return { kind: "done" };
  if (set.ofReplicas) {
    // Read replicas do not vote, so a replica can be removed without checking the health of the remaining replicas.
    const through = members.find(({ id }) => id === leader);
    return through ? { kind: "remove", member, through } : { kind: "refuse", reason: "there is no leader" };
  }
  const staying: M[] = [];
  for (let ordinal = 0; ordinal < set.size; ordinal++) {
    const found = members.find((one) => ordinalOf(set, one) === ordinal && !one.isLearner && healthy.has(one.id));
    if (found === undefined)
      return { kind: "refuse", reason: `${set.name}-${ordinal} would stay, but is not a healthy voter` };
    staying.push(found);
  }
  const [first] = staying;
  if (first === undefined) return { kind: "refuse", reason: "at least one member must stay" };
  if (surplus.some(({ id }) => id === leader)) return { kind: "transfer", to: first };
  // Check that the remaining voters have a healthy majority, because members may have failed since they were listed.
  const voters = members.filter((one) => one !== member && !one.isLearner);
  if (2 * voters.filter(({ id }) => healthy.has(id)).length <= voters.length)
    return { kind: "refuse", reason: "too few of the other voters are healthy for a quorum" };
  assert(member.id !== leader, "the leadership moves before its member is removed");
  return { kind: "remove", member, through: first };
}

/**
 * Returns the member's number in the set. A member that has never started has no name, so the first label of its host
 * name is used.
 */
function ordinalOf(set: MemberSet, { name, peerUrls }: Listed): number | undefined {
  const label = name || (/\/\/([^.:]+)/.exec(peerUrls[0] ?? "")?.[1] ?? "");
  const [, prefix, digits] = /^(.+)-(0|[1-9]\d*)$/.exec(label) ?? [];
  return prefix === set.name ? Number(digits) : undefined;
}

/**
 * Chooses the next membership change for a member without data, from the cluster's current members. It keeps no record
 * of earlier steps, so an interrupted join continues wherever the cluster is.
 *
 * The member that is being replaced (the predecessor) is removed last, when nothing is known to block the addition. An
 * id that is already listed is never reused: a process that had it may have voted or acknowledged entries.
 */
import { comparableUrl, idToHex } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";

/**
 * A member is removed only after it has not responded for this long, so that a quick restart is not mistaken for its
 * death. There is no wait if the joining member has the same peer URL.
 */
const SILENCE_MS = 5_000;

export type Joiner = {
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** The flag --replace. */
  readonly replaces: boolean;
  /** The flag --replica. */
  readonly isReplica?: boolean;
  /** The flag --max-learners, which must be the same on all members. */
  readonly maxLearners: number;
  /** The flag --join-learner-timeout. */
  readonly learnerTimeoutMs: number;
};

export type ClusterView = {
  /** The member list, from a linearizable read. */
  readonly members: readonly ClusterMember[];
  /** The members that have just responded. */
  readonly responding: ReadonlySet<bigint>;
  /** For how long a member has not responded to this process. */
  readonly silentMs: (id: bigint) => number;
  /** The learners that a --join has added, and for how long each has shown no sign of life. */
  readonly idleMs: ReadonlyMap<bigint, number>;
};

export type JoinStep =
  | { readonly kind: "add" }
  | { readonly kind: "remove"; readonly member: ClusterMember; readonly why: "replaced" | "abandoned" }
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "refuse"; readonly reason: string };

export function nextStep(joiner: Joiner, view: ClusterView): JoinStep {
  const { members, responding } = view;
  const abandoned = members.filter((member) => isAbandoned(member, joiner, view));
  const staying = members.filter((member) => !abandoned.includes(member));
  const predecessors = staying.filter((member) => isPredecessor(joiner, member));
  if (predecessors.filter(({ name }) => name === joiner.name).length > 1)
    return { kind: "refuse", reason: `several members are named ${joiner.name}: remove the dead one by its id` };
  for (const member of predecessors) {
    const objection = objectionToRemoving(member, joiner, responding);
    if (objection !== undefined) return { kind: "refuse", reason: `${describe(member)} ${objection}` };
  }
  // A majority of the voters must respond. Otherwise the quorum may depend on the member to be removed, or the new
  // member may be unable to reach its peers.
  const voters = members.filter(({ isLearner }) => !isLearner);
  const silent = voters.filter(({ id }) => !responding.has(id));
  if (silent.length >= voters.length / 2) {
    const who = silent.map(describe).join(", ");
    return { kind: "wait", reason: `a change could cost the quorum: no response on the peer URLs of ${who}` };
  }
  const [member] = [...abandoned, ...predecessors];
  if (member === undefined) return { kind: "add" };
  const why = abandoned.length > 0 ? "abandoned" : "replaced";
  const learners = staying.filter(
    (other) => other.isLearner && other.isReplica !== true && !predecessors.includes(other),
  );
  if (why === "replaced" && joiner.isReplica !== true && learners.length >= joiner.maxLearners)
    return { kind: "wait", reason: describeNoSlot(member, learners, joiner, view) };
  if (sharesUrl(joiner, member) || view.silentMs(member.id) >= SILENCE_MS) return { kind: "remove", member, why };
  return { kind: "wait", reason: `making sure that ${describe(member)} stays down` };
}

export function isPredecessor(joiner: Joiner, member: ClusterMember): boolean {
  return member.name === joiner.name || sharesUrl(joiner, member);
}

function isAbandoned({ id, isLearner }: ClusterMember, joiner: Joiner, { responding, idleMs }: ClusterView): boolean {
  const idle = idleMs.get(id);
  return isLearner && !responding.has(id) && idle !== undefined && idle >= joiner.learnerTimeoutMs;
}

function describeNoSlot(
  old: ClusterMember,
  learners: readonly ClusterMember[],
  own: Joiner,
  view: ClusterView,
): string {
  const fates = learners.map((learner) =>
    view.idleMs.has(learner.id)
      ? `${describe(learner)} is joining, and is removed if it is dead for ${own.learnerTimeoutMs / 1_000} s`
      : `${describe(learner)} is not known to be joining: promote or remove it`,
  );
  const problem = `too many learner members for --max-learners=${own.maxLearners}, so ${describe(old)} is not removed yet`;
  return [problem, ...fates].join("; ");
}

function objectionToRemoving(
  member: ClusterMember,
  joiner: Joiner,
  responding: ReadonlySet<bigint>,
): string | undefined {
  if (member.name !== "" && member.name !== joiner.name) return "has this member's peer URL, but another name";
  if (responding.has(member.id)) return "is running: stop it first, or give this member another name and peer URL";
  if (joiner.isReplica === true && !member.isLearner)
    return "is a voter, which a read replica does not replace: remove it first, or choose another name and peer URL";
  if (joiner.isReplica !== true && member.isReplica === true)
    return "is a read replica: add --replica, or remove it first if this member is to be a voter";
  // A learner without a name has never started. An interrupted join left it, so it is removed even without --replace.
  if (joiner.replaces || (member.name === "" && member.isLearner)) return undefined;
  return "is already in the cluster, and this directory does not have its data: add --replace if that data is lost";
}

function sharesUrl({ peerUrls }: Joiner, member: ClusterMember): boolean {
  return member.peerUrls.some((url) => peerUrls.map(comparableUrl).includes(comparableUrl(url)));
}

function describe({ id, name, peerUrls }: ClusterMember): string {
  return `member ${idToHex(id)} (${name === "" ? "" : `${name} at `}${peerUrls.join(",")})`;
}

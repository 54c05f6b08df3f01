/** Builds the part of a replica's status that comes from raft and from its peers. */
import { NONE, StateType } from "@quorate/raft";
import { futureVotersOf } from "../members.ts";
import type { PeerProgress, ReplicaStatus } from "../replica.ts";
import type { RaftMember } from "./raft-member.ts";

const ROLES = {
  [StateType.Follower]: "follower",
  [StateType.Candidate]: "candidate",
  [StateType.PreCandidate]: "candidate",
  [StateType.Leader]: "leader",
} as const;

type MemberStatus = Omit<
  ReplicaStatus,
  | "snapshot"
  | "snapshotError"
  | "digestError"
  | "leaderTaskError"
  | "resumed"
  | "rebuildReason"
  | "certificateExpiresAt"
>;

/** Returns undefined once the member has ended. */
export function memberStatus(member: RaftMember): MemberStatus | undefined {
  const status = member.status();
  if (status === undefined) return undefined;
  const { id: self, lead, raftState, hardState, progress } = status;
  const { peers, knownMembers, addresses } = member;
  const byMember = <T>(get: (id: bigint) => T | undefined): Record<number, T> =>
    Object.fromEntries(
      [...knownMembers.urls.keys()].map((id) => [id, get(id)] as const).filter(([, value]) => value !== undefined),
    );
  const progressOf = (id: bigint): PeerProgress => ({
    silentMs: peers.liveness.silentMs(id),
    applied: peers.statusOf(id)?.applied,
    stored: progress.get(id)?.match,
  });
  return {
    id: Number(self),
    role: ROLES[raftState],
    leader: lead === NONE ? undefined : Number(lead),
    term: hardState.term,
    committed: hardState.commit,
    applied: member.appliedIndex,
    members: byMember((id) => addresses.urlOf(id)),
    learners: futureVotersOf(knownMembers).map(Number),
    nonVoters: [...knownMembers.nonVoters].map(Number),
    versions: byMember((id) => peers.records.of(id)?.version),
    diverged: peers.divergences.list(),
    peers: byMember((id) => (id === self ? undefined : progressOf(id))),
    logBytes: member.log.bytes,
  };
}

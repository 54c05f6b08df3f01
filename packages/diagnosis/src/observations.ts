/**
 * The input of the diagnosis, and the helpers that its checks share. The "observer" is the program that collected the
 * input, such as `quorate status` or the dashboard.
 */
import { idToHex } from "@quorate/base";
import type { HealthReport, PeerHealth } from "@quorate/proto";
import type { Survivor } from "./lost-quorum.ts";

/** What a member reports about itself. */
export type MemberState = {
  readonly version: string;
  /** The program that the member runs, such as "Quorate 0.6.0" or "etcd 3.5.21", if it is known. */
  readonly release?: string | undefined;
  readonly isLeader: boolean;
  readonly hasLeader: boolean;
  /** The ID of the leader according to this member, if the member reports it. */
  readonly leaderId?: bigint | undefined;
  /** The raft term, if the member reports it. */
  readonly term?: number | undefined;
  readonly revision: number;
  readonly compactRevision: number | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** The numbers of keys and of leases. Only Quorate reports them, and the leases only since 0.7.0. */
  readonly counts?: { readonly keys: number; readonly leases: number } | undefined;
  /** The space quota in bytes. It is undefined if it is unknown, or if the member has no quota. */
  readonly quota: number | undefined;
  /** How close the member is to its memory limit. Only Quorate reports this. */
  readonly memory: "ok" | "high" | "exhausted" | undefined;
  /** Whether the member is low on disk space. Only Quorate reports this. */
  readonly isDiskLow?: boolean | undefined;
  /** Whether the member refuses to serve keys because its data may be stale. Only Quorate reports this. */
  readonly isCatchingUp?: boolean | undefined;
  /** Whether old revisions are filling the quota while nothing compacts them. Only Quorate reports this. */
  readonly needsRetention?: boolean | undefined;
  /** Whether current keys fill the quota, so that a compaction cannot help. Only Quorate reports this, if it knows. */
  readonly hasFewOldRevisions?: boolean | undefined;
  /** Set while the audit log cannot be written. It is "refusing" if --audit-strict makes the member refuse changes. */
  readonly auditLog?: "blocked" | "refusing" | undefined;
  /**
   * The member's repairs of its own data, which only Quorate reports. `recent` counts the repairs of the last 24 hours.
   * During a repair, the other fields of this state are empty.
   */
  readonly repair?: { readonly isInProgress: boolean; readonly recent: number } | undefined;
  /**
   * Set while a Quorate member is much slower than its peers. `ownMs` and `peersMs` are absent if the observer learned
   * of the slowness from the member's metrics.
   */
  readonly slowness?: { readonly cause: string; readonly ownMs?: number; readonly peersMs?: number } | undefined;
  /** Whether the member has disconnected from clients and peers until its disk has space. Only Quorate reports this. */
  readonly isAway?: boolean | undefined;
  /** The member's detailed health report. etcd sends none. */
  readonly health?: HealthReport | undefined;
  /** The IDs of the peers that the member is connected to, or undefined if it does not report them. */
  readonly connected?: readonly bigint[] | undefined;
  /**
   * The result of testing the member from outside. "read" means that a linearizable read failed. "commit" means that
   * the member is the leader and its commit index did not advance.
   */
  readonly tested?: "ok" | "read" | "commit" | undefined;
};

export type ObservedCertificate = {
  /**
   * What the certificate is used for:
   * - "server": a member's client port.
   * - "peer": a member's peer port.
   * - "peer-client": a member's outgoing connections to its peers.
   * - "client": the user's own connections.
   * - "ca": signing any of the other certificates.
   */
  readonly use: "server" | "peer" | "peer-client" | "client" | "ca";
  readonly subject: string;
  readonly validFromMs: number;
  readonly validToMs: number;
};

export type ObservedMember = {
  /** The member's ID. It is undefined if the endpoint does not respond and the member list is unknown. */
  readonly id: bigint | undefined;
  /** The member's name, or an empty string if it is unknown. */
  readonly name: string;
  /** The member's client URL. It is undefined if the member has never started. */
  readonly endpoint: string | undefined;
  /** The member's advertised client URLs, if it responds at `endpoint` but nobody responds at any of them. */
  readonly deadClientUrls?: readonly string[] | undefined;
  readonly peerUrls: readonly string[];
  /** True if another member queried this member at `peerUrls`. Otherwise it was queried directly, at `endpoint`. */
  readonly isAskedByPeer?: boolean | undefined;
  readonly isLearner: boolean;
  /** A read replica is also a learner. */
  readonly isReplica?: boolean | undefined;
  /** Counts the committed entries that a read replica has not acknowledged, according to the leader. */
  readonly replicaLag?: number | undefined;
  readonly state: MemberState | undefined;
  /** Why the member could not be reached. If `state` is set as well, another member has relayed that state. */
  readonly error: string | undefined;
  readonly certificates: readonly ObservedCertificate[];
};

/** The facts about a member that are needed to plan a recovery when the cluster has no leader. */
export type RaftFacts = {
  readonly lastEntry: Survivor["lastEntry"];
  /** The IDs of all members that this member knows, learners included. They matter only without a member list. */
  readonly memberIds: readonly bigint[];
  readonly replicaIds: readonly bigint[];
  /** The peers to which this member is connected. */
  readonly connected: readonly bigint[];
  /** The members that have a CORRUPT alarm, according to this member. */
  readonly corruptIds: readonly bigint[];
};

export type Observations = {
  readonly nowMs: number;
  readonly members: readonly ObservedMember[];
  /** Whether the member list could be read. If not, `members` covers only the endpoints that the user gave. */
  readonly hasMemberList: boolean;
  /** Holds the raft state of each member that has reported it, by its ID. */
  readonly raft: ReadonlyMap<bigint, RaftFacts>;
  /** False if the responding members belong to different clusters, or if some have data from before a restore. */
  readonly isOneHistory: boolean;
  /** The active alarms, or undefined if no member has reported them. */
  readonly alarms: readonly { readonly memberId: bigint; readonly type: "NOSPACE" | "CORRUPT" }[] | undefined;
  /** The error with which the members refused the user's login or calls, if they did. */
  readonly authError: string | undefined;
  readonly historyId?: bigint | undefined;
  /** The user's endpoints that belong to another cluster, or that have a different history ID. */
  readonly foreignEndpoints: readonly string[];
  /** The endpoints of leaderless members that still have the data from before a restore or a forced start. */
  readonly supersededEndpoints?: readonly string[] | undefined;
  /** The user's endpoints that do not respond, and that no member advertises. */
  readonly strayEndpoints?: readonly { readonly endpoint: string; readonly error: string }[] | undefined;
  readonly clientCertificate: ObservedCertificate | undefined;
};

/**
 * Counts the committed entries that a member has not applied yet. That needs the states of both the member and the
 * leader. If either is missing, it returns `replicaLag`, which is undefined except for a read replica.
 */
export function lagOf({ state, replicaLag }: ObservedMember, { members }: Observations): number | undefined {
  const commits = members.flatMap((member) => (member.state?.isLeader === true ? [member.state.commitIndex] : []));
  if (state === undefined || state.repair?.isInProgress === true || commits.length === 0) return replicaLag;
  return Math.max(0, Math.max(...commits) - state.appliedIndex);
}

/** Returns the member's name for messages, and falls back on its ID or its endpoint. */
export function labelOf({ name, id, endpoint }: ObservedMember): string {
  return name || (id === undefined ? (endpoint ?? "") : idToHex(id));
}

/**
 * Returns true if any member credibly reports a leader. A member that is disconnected or short of CPU may still name a
 * former leader. So a report is ignored in two cases:
 * - The reporting member has disconnected because its disk is full (`isAway`).
 * - The supposed leader says that it is not the leader.
 */
export function hasLeader({ members }: Observations): boolean {
  const isDenied = ({ leaderId }: MemberState): boolean =>
    leaderId !== undefined && members.some(({ id, state }) => id === leaderId && state?.isLeader === false);
  return members.some(({ state }) => state?.hasLeader && !state.isAway && !isDenied(state));
}

/**
 * Returns the member that the members name as their leader. A deposed leader may still claim that role, so the report
 * with the highest term wins. If a term is unknown or the terms are equal, the highest commit index wins.
 */
export function leaderOf({ members }: Observations): ObservedMember | undefined {
  const claims = members.flatMap((member) => {
    const { state } = member;
    const leader = state?.isLeader ? member : members.find(({ id }) => id !== undefined && id === state?.leaderId);
    return state && leader && leader.state?.isLeader !== false ? [{ leader, state }] : [];
  });
  const hasTerms = claims.every(({ state }) => state.term !== undefined);
  const termOf = (state: MemberState): number => (hasTerms ? state.term! : 0);
  return claims.sort(({ state: a }, { state: b }) => termOf(b) - termOf(a) || b.commitIndex - a.commitIndex)[0]?.leader;
}

/** What `witness` reports about its peer `member`. */
export function viewOf(witness: ObservedMember | undefined, member: ObservedMember): PeerHealth | undefined {
  return witness?.state?.health?.peers.find(({ ID }) => ID === member.id);
}

export function labelsOf(members: readonly ObservedMember[]): string {
  return members.map(labelOf).join(", ");
}

/** In the order of their numbers in the metrics. */
export const MEMORY_LEVELS = ["ok", "high", "exhausted"] as const;

/** What was observed of a cluster, which is the input of the diagnosis, and the facts that all its checks derive. */
import { idToHex } from "@quorate/base";
import type { HealthReport, PeerHealth } from "@quorate/proto";
import type { Alarm } from "../maintenance.ts";

/** What a member reports about itself. */
export type MemberState = {
  readonly version: string;
  readonly isLeader: boolean;
  readonly hasLeader: boolean;
  /** The member that it takes for the leader, if it reports that. */
  readonly leaderId?: bigint | undefined;
  readonly revision: number;
  readonly compactRevision: number | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** Undefined if it is unknown, or there is none. */
  readonly quota: number | undefined;
  /** Only Quorate reports it. */
  readonly memory: "ok" | "high" | "exhausted" | undefined;
  /** From Quorate only. */
  readonly isDiskLow?: boolean | undefined;
  /** From Quorate only: the member serves no keys, because its data may be old. */
  readonly isCatchingUp?: boolean | undefined;
  /** From Quorate only: old revisions are filling the quota, and nobody compacts them. */
  readonly needsRetention?: boolean | undefined;
  /** It is set while the audit log cannot be written. With --audit-strict the member is then refusing changes. */
  readonly auditLog?: "blocked" | "refusing" | undefined;
  /** From Quorate only. `recent` counts the last 24 hours. During a repair the other fields are empty. */
  readonly repair?: { readonly isInProgress: boolean; readonly recent: number } | undefined;
  /** From Quorate only, while the member is much slower than its peers. Its metrics have only the cause. */
  readonly slowness?: { readonly cause: string; readonly ownMs?: number; readonly peersMs?: number } | undefined;
  /** From Quorate only: the member has left its clients and peers until its disk has space. */
  readonly isAway?: boolean | undefined;
  /** From Quorate 0.4.0 on. */
  readonly health?: HealthReport | undefined;
  /** The peers to which it has a connection. Undefined if it does not report them. */
  readonly connected?: readonly bigint[] | undefined;
  /** The observer's own test: "ok", or a linearizable "read" failed, or this leader's "commit" index stood still. */
  readonly tested?: "ok" | "read" | "commit" | undefined;
};

export type ObservedCertificate = {
  /** It is for a client port, a peer port, the dialling of peers, the observer, or a CA that signed one of these. */
  readonly use: "server" | "peer" | "peer-client" | "client" | "ca";
  readonly subject: string;
  readonly validFromMs: number;
  readonly validToMs: number;
};

export type ObservedMember = {
  /** Undefined for an endpoint that does not respond, if the member list is unknown. */
  readonly id: bigint | undefined;
  /** Empty if it is unknown. */
  readonly name: string;
  /** Its client URL. Undefined if it has never started, and so has none. */
  readonly endpoint: string | undefined;
  readonly peerUrls: readonly string[];
  /** Another member has asked it, at `peerUrls`. Otherwise the observer has, at `endpoint`. */
  readonly isAskedByPeer?: boolean | undefined;
  readonly isLearner: boolean;
  /** A read replica is also a learner. */
  readonly isReplica?: boolean | undefined;
  /** Counts the committed entries that a read replica has not acknowledged, according to the leader. */
  readonly replicaLag?: number | undefined;
  readonly state: MemberState | undefined;
  /** Why it has not responded. If there is a state too, another member has passed that on. */
  readonly error: string | undefined;
  readonly certificates: readonly ObservedCertificate[];
};

export type Observations = {
  readonly nowMs: number;
  readonly members: readonly ObservedMember[];
  /** If not, `members` has only the endpoints that the observer was given. */
  readonly hasMemberList: boolean;
  /** Undefined if no member has reported them. */
  readonly alarms: readonly Alarm[] | undefined;
  /** Why members refused the observer's login or calls. */
  readonly authError: string | undefined;
  readonly historyId?: bigint | undefined;
  /** Given endpoints that belong to another cluster, or to another history of this one. */
  readonly foreignEndpoints: readonly string[];
  /** Endpoints of members without a leader, whose history this cluster has replaced. */
  readonly supersededEndpoints?: readonly string[] | undefined;
  /** Given endpoints that no member advertises, and at which none responds. */
  readonly strayEndpoints?: readonly { readonly endpoint: string; readonly error: string }[] | undefined;
  readonly clientCertificate: ObservedCertificate | undefined;
};

/**
 * Counts the committed entries that a member has not applied yet. It is undefined unless the leader has responded, and
 * also the member if that is not a read replica.
 */
export function lagOf({ state, replicaLag }: ObservedMember, { members }: Observations): number | undefined {
  const commits = members.flatMap((member) => (member.state?.isLeader === true ? [member.state.commitIndex] : []));
  if (state === undefined || state.repair?.isInProgress === true || commits.length === 0) return replicaLag;
  return Math.max(0, Math.max(...commits) - state.appliedIndex);
}

/** The best name that is known. */
export function labelOf({ name, id, endpoint }: ObservedMember): string {
  return name || (id === undefined ? (endpoint ?? "") : idToHex(id));
}

/** A member that is away or starved still names its last leader, who may say itself that it no longer leads. */
export function hasLeader({ members }: Observations): boolean {
  const isDenied = ({ leaderId }: MemberState): boolean =>
    leaderId !== undefined && members.some(({ id, state }) => id === leaderId && state?.isLeader === false);
  return members.some(({ state }) => state?.hasLeader && !state.isAway && !isDenied(state));
}

/** A deposed leader may not know that yet, but its commit index is the lower one. */
export function leaderOf({ members }: Observations): ObservedMember | undefined {
  return members.filter(({ state }) => state?.isLeader).sort((a, b) => b.state!.commitIndex - a.state!.commitIndex)[0];
}

/** What `witness` reports about its peer `member`. */
export function viewOf(witness: ObservedMember | undefined, member: ObservedMember): PeerHealth | undefined {
  return witness?.state?.health?.peers.find(({ ID }) => ID === member.id);
}

export function labelsOf(members: readonly ObservedMember[]): string {
  return members.map(labelOf).join(", ");
}

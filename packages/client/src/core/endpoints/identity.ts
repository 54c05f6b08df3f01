/**
 * Defines a member's identity, and the probe request that asks for it. The identity consists of the cluster ID and the
 * history ID, which is a Quorate extension that changes whenever the cluster is restored.
 */
import { idToHex } from "@quorate/base";
import { ClusterService, KVService, type ResponseHeader } from "@quorate/proto";
import { classify } from "../calls/failures.ts";
import type { CallHeaders, Channel, UnaryEnd } from "../ports.ts";

/**
 * An ID is 0n if it is unknown. etcd has no history ID, and its gRPC proxy omits the cluster ID from some responses.
 */
export type Identity = { readonly clusterId: bigint; readonly historyId: bigint };

/** `isContinued` is set if an upgrade generated the history ID. A changed ID then does not imply a restore. */
export type ReportedIdentity = Identity & { readonly isContinued?: true };

/** The fields of a response that tell the client which cluster a member belongs to. */
export type Identified = {
  readonly header: ResponseHeader | undefined;
  readonly historyId?: bigint;
  readonly isHistoryPending?: boolean;
  readonly isHistoryContinued?: boolean;
  readonly isReplica?: boolean;
  readonly isStale?: boolean;
};

export type ProbeOptions = {
  readonly knownId: bigint;
  readonly timeoutMs: number;
  /** A probe has no token, so a member may refuse it. If this is set, a second request then fetches the cluster ID. */
  readonly needsIdentity: boolean;
};

export const UNKNOWN: Identity = { clusterId: 0n, historyId: 0n };

const ANONYMOUS: CallHeaders = { token: undefined, requiresLeader: false };
/** A probe that fails with one of these codes has not reached a working member. */
const NOT_A_MEMBER: readonly string[] = ["Unavailable", "Timeout", "Internal", "Unimplemented"];
const EMPTY_TXN = { compare: [], success: [], failure: [] };

export function identityOf({ header, historyId = 0n, isHistoryContinued }: Identified): ReportedIdentity {
  return { clusterId: header?.clusterId ?? 0n, historyId, ...(isHistoryContinued && { isContinued: true }) };
}

/**
 * Returns true if two identities conflict. An unknown ID matches any ID, because history IDs appear and disappear
 * during a rolling upgrade or a rollback.
 */
export function differ(a: Identity, b: Identity): boolean {
  const conflict = (x: bigint, y: bigint): boolean => x !== 0n && y !== 0n && x !== y;
  return conflict(a.clusterId, b.clusterId) || conflict(a.historyId, b.historyId);
}

export function describeIdentity({ clusterId, historyId }: Identity): string {
  return `cluster ${idToHex(clusterId)}${historyId === 0n ? "" : `, history ${idToHex(historyId)}`}`;
}

/** Classifies the result of a probe. A read replica counts as a "member", because it serves every request. */
export function probeOutcomeOf(end: UnaryEnd<unknown>): "member" | "learner" | "timeout" | "failure" {
  if (end.kind === "ok") return "member";
  const { code, remedy } = classify(ClusterService.memberList.path, end.status);
  if (remedy === "voter") return "learner";
  if (code === "Timeout") return "timeout";
  return NOT_A_MEMBER.includes(code) ? "failure" : "member";
}

/**
 * Probes a member with a MemberList request that has no token. A learner refuses this method before it checks auth, so
 * the error identifies it as a learner. Any other response, even an auth error, shows that the member is alive.
 *
 * An auth error carries no cluster ID. If the ID is needed, the probe then sends an empty Txn, for which etcd requires
 * no token.
 */
export function probe(channel: Channel, options: ProbeOptions, done: (end: UnaryEnd<Identified>) => void): void {
  const { knownId, timeoutMs, needsIdentity } = options;
  const call = { headers: ANONYMOUS, timeoutMs };
  channel.unary(ClusterService.memberList, { linearizable: false, history: { knownId } }, call, (end) => {
    const code = end.kind === "ok" ? undefined : classify(ClusterService.memberList.path, end.status).code;
    if (code !== "Unauthenticated" || !needsIdentity) return done(end);
    channel.unary(KVService.txn, EMPTY_TXN, call, (second) => done(second.kind === "ok" ? second : end));
  });
}

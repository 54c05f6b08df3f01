/** What a member says about the cluster and the history that it belongs to, and the probe that asks for it. */
import { idToHex } from "@quorate/base";
import { ClusterService, KVService, type ResponseHeader } from "@quorate/proto";
import { classify } from "./failures.ts";
import type { CallHeaders, Channel, UnaryEnd } from "./ports.ts";

/** 0n is unknown: etcd has no history ID, and its gRPC proxy leaves the cluster ID out of some responses. */
export type Identity = { readonly clusterId: bigint; readonly historyId: bigint };

/** `isContinued` says that an upgrade drew the history ID, so that a change of the ID proves no restore. */
export type ReportedIdentity = Identity & { readonly isContinued?: true };

/** The response to a probe. */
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
  /** Makes a second request if the member refuses the first for lack of a login. */
  readonly needsIdentity: boolean;
};

export const UNKNOWN: Identity = { clusterId: 0n, historyId: 0n };

const ANONYMOUS: CallHeaders = { token: undefined, requiresLeader: false };
/** Errors of a probe that do not come from a working member. */
const NOT_A_MEMBER: readonly string[] = ["Unavailable", "Timeout", "Internal", "Unimplemented"];
const EMPTY_TXN = { compare: [], success: [], failure: [] };

export function identityOf({ header, historyId = 0n, isHistoryContinued }: Identified): ReportedIdentity {
  return { clusterId: header?.clusterId ?? 0n, historyId, ...(isHistoryContinued && { isContinued: true }) };
}

/** An ID that appears or disappears, as in a rolling upgrade or a rollback, is no difference. */
export function differ(a: Identity, b: Identity): boolean {
  const conflict = (x: bigint, y: bigint): boolean => x !== 0n && y !== 0n && x !== y;
  return conflict(a.clusterId, b.clusterId) || conflict(a.historyId, b.historyId);
}

export function describeIdentity({ clusterId, historyId }: Identity): string {
  return `cluster ${idToHex(clusterId)}${historyId === 0n ? "" : `, history ${idToHex(historyId)}`}`;
}

/** How a probe has ended. A read replica counts as a member here, because it serves every request. */
export function probeOutcomeOf(end: UnaryEnd<unknown>): "member" | "learner" | "timeout" | "failure" {
  if (end.kind === "ok") return "member";
  const { code, remedy } = classify(ClusterService.memberList.path, end.status);
  if (remedy === "voter") return "learner";
  if (code === "Timeout") return "timeout";
  return NOT_A_MEMBER.includes(code) ? "failure" : "member";
}

/**
 * Sends a MemberList without a token. A learner refuses it before auth is checked, and any other response, even an auth
 * error, shows that the member is alive. With auth enabled, etcd tells its cluster ID only in response to an empty Txn.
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

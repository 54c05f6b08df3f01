/** What a client can observe of a running cluster. node-inspect.ts collects it; the checks use nothing else. */
import type { AlarmMember, HashKVResponse, Member, StatusResponse } from "@quorate/proto";

/** A response, or the reason why there is none. */
export type Result<T> = { readonly value: T } | { readonly error: string };

/** Bounds on how far a member's clock is ahead of ours. */
export type ClockRange = { readonly leastMs: number; readonly mostMs: number };

/** What a member's HTTP endpoints report. A field is undefined if its endpoint is not served to clients. */
export type HttpInfo = {
  /** "3.5.0", or "not_decided". */
  readonly clusterVersion: string | undefined;
  readonly clock: ClockRange | undefined;
  /** True if the member runs Quorate and not etcd. */
  readonly isQuorate: boolean | undefined;
  readonly quotaBytes: number | undefined;
  /** The member's command line, without the program name. */
  readonly flags: readonly string[] | undefined;
  /** The state of the deprecated v2 API. */
  readonly v2: "off" | "empty" | "keys";
};

/**
 * Which key of a chain is too weak for OpenSSL: one that the member presents, that of the CA which has signed the
 * member's certificate, or that of a root CA above an intermediate one.
 */
export type Weakness = "key" | "issuer" | "root";

export type MemberState = {
  /** The URL at which the member responded. */
  readonly url: string;
  readonly status: StatusResponse;
  /** The result of a linearizable read. "refused" means that there is a quorum, but this client lacks permission. */
  readonly read: Result<"done" | "refused">;
  readonly http: HttpInfo;
  /** The weakness of the certificate at each port, if it has one and we could read it. */
  readonly weak?: Readonly<Record<"server" | "peer", Weakness | undefined>>;
};

export type MemberView = { readonly member: Member; readonly seen: Result<MemberState> };

/** The cluster's auth state, as far as this client can tell. */
export type AuthState =
  | { readonly kind: "off" }
  /** Auth is enabled, and this client did not log in. */
  | { readonly kind: "anonymous" }
  | { readonly kind: "known"; readonly name: string; readonly tokens: "simple" | "signed" };

export type Comparison =
  /** Hashes up to `revision`, by member ID. */
  | { readonly kind: "compared"; readonly revision: number; readonly hashes: ReadonlyMap<bigint, HashKVResponse> }
  /** There are no keys, so hashes are meaningless. */
  | { readonly kind: "empty" }
  | { readonly kind: "large"; readonly revision: number }
  | { readonly kind: "failed"; readonly error: string };

export type ClusterView = {
  readonly members: readonly MemberView[];
  readonly alarms: Result<readonly AlarmMember[]>;
  /** The target version of a downgrade in progress. */
  readonly downgrade: string | undefined;
  readonly users: AuthState;
  readonly data: Comparison;
};

/** A member that responded. */
export type ReachableMember = MemberState & { readonly member: Member };

export function reachableIn({ members }: ClusterView): ReachableMember[] {
  return members.flatMap(({ member, seen }) => ("value" in seen ? [{ ...seen.value, member }] : []));
}

/** The leader's ID, if all reachable members agree on one. */
export function leaderOf(cluster: ClusterView): bigint | undefined {
  const leaders = new Set(reachableIn(cluster).map(({ status }) => status.leader));
  const [leader = 0n] = leaders;
  return leaders.size === 1 && leader !== 0n ? leader : undefined;
}

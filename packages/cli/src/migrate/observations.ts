/** What a running cluster shows to a client. node-look.ts fills it in; all judgement is about these values alone. */
import type { AlarmMember, HashKVResponse, Member, StatusResponse } from "@quorate/proto";

/** What was asked for, or why there is no answer. */
export type Answer<T> = { readonly value: T } | { readonly fault: string };

/** How far a clock is ahead of ours, at least and at most. The Date header has whole seconds. */
export type ClockRange = { readonly leastMs: number; readonly mostMs: number };

/** What a member's HTTP pages say. Each part is undefined where its page is not served to clients. */
export type Pages = {
  /** "3.5.0", or "not_decided". */
  readonly clusterVersion: string | undefined;
  readonly clock: ClockRange | undefined;
  /** A member of Quorate, not of etcd. */
  readonly isQuorate: boolean | undefined;
  readonly quotaBytes: number | undefined;
  /** Its flags, without the program. */
  readonly flags: readonly string[] | undefined;
  /** The retired v2 API: what it serves. */
  readonly v2: "off" | "empty" | "keys";
};

export type Seen = {
  /** Where it answered. */
  readonly url: string;
  readonly status: StatusResponse;
  /** A read that needs a quorum. Refused: there was one, but this client may not read. */
  readonly read: Answer<"done" | "refused">;
  readonly pages: Pages;
};

export type MemberView = { readonly member: Member; readonly seen: Answer<Seen> };

/** The users of the cluster, as far as this client can tell. */
export type UsersView =
  | { readonly kind: "off" }
  /** There are users, and this client did not say who it is. */
  | { readonly kind: "stranger" }
  | { readonly kind: "known"; readonly name: string; readonly tokens: "simple" | "signed" };

export type Comparison =
  /** By member id; all of them up to this revision. */
  | { readonly kind: "compared"; readonly revision: number; readonly hashes: ReadonlyMap<bigint, HashKVResponse> }
  /** There is nothing whose hash would say anything. */
  | { readonly kind: "empty" }
  | { readonly kind: "large"; readonly revision: number }
  | { readonly kind: "failed"; readonly fault: string };

export type ClusterView = {
  readonly members: readonly MemberView[];
  readonly alarms: Answer<readonly AlarmMember[]>;
  /** The version to which the cluster is being taken back. */
  readonly downgrade: string | undefined;
  readonly users: UsersView;
  readonly data: Comparison;
};

/** A member that answered. */
export type Present = Seen & { readonly member: Member };

export function presentIn({ members }: ClusterView): Present[] {
  return members.flatMap(({ member, seen }) => ("value" in seen ? [{ ...seen.value, member }] : []));
}

/** The id of the leader, if all who answered agree on one. */
export function leaderOf(cluster: ClusterView): bigint | undefined {
  const leaders = new Set(presentIn(cluster).map(({ status }) => status.leader));
  const [leader = 0n] = leaders;
  return leaders.size === 1 && leader !== 0n ? leader : undefined;
}

/** What the model shows of itself: immutable values, so that the page can draw them and the tour can keep them. */
import type { Message } from "@quorate/proto";
import type { Ready } from "@quorate/raft";
import type { MemberId } from "./settings.ts";

export type Role = "follower" | "preCandidate" | "candidate" | "leader" | "stopped";

/** A client's put. `id` is unique in the cluster. */
export type Write = { readonly id: number; readonly key: string; readonly value: string };

/** A client's get. `respond` receives the value, or undefined if the store lacks the key. */
export type Read = {
  readonly key: string;
  readonly isLinearizable: boolean;
  readonly respond: (value: string | undefined) => void;
};

/** An entry without a write is the empty one of a new leader. */
export type LogEntry = { readonly index: number; readonly term: number; readonly write: Write | undefined };

export type FollowerProgress = {
  readonly id: MemberId;
  readonly match: number;
  readonly next: number;
  readonly state: string;
};

export type MemberState = {
  readonly id: MemberId;
  readonly role: Role;
  readonly term: number;
  /** 0 for none, as in raft. */
  readonly vote: MemberId;
  readonly leader: MemberId;
  /** In ticks. Leaders and stopped members have none. */
  readonly electionTimer: { readonly elapsed: number; readonly timeout: number } | undefined;
  /** The last index that only a snapshot has. */
  readonly compacted: number;
  readonly entries: readonly LogEntry[];
  readonly stored: number;
  readonly committed: number;
  readonly applied: number;
  /** Empty unless it leads. */
  readonly progress: readonly FollowerProgress[];
  readonly store: ReadonlyMap<string, string>;
  readonly waitingRequests: readonly Write[];
  /** Raft's messages for the next Ready. */
  readonly outbox: readonly Message[];
  /** Messages that are sent when the disk has finished. */
  readonly afterSync: readonly Message[];
  /** The Ready that is not advanced yet. */
  readonly ready: Ready | undefined;
  /** In the queues of the stream writers. Empty except at a trace point. */
  readonly unflushed: readonly Message[];
  readonly isSyncing: boolean;
};

/** A message between two members, as it was encoded for the network. */
export type Packet = {
  readonly id: number;
  readonly from: MemberId;
  readonly to: MemberId;
  readonly bytes: Uint8Array;
  readonly sentAt: number;
  readonly arrivesAt: number;
};

export type Arrival = { readonly packet: Packet; readonly at: number; readonly isLost: boolean };

/** Something worth a line in the history. */
export type Happening =
  | { readonly kind: "role"; readonly role: Role; readonly term: number }
  | { readonly kind: "restarted" }
  | { readonly kind: "cut" | "restored"; readonly peer: MemberId }
  | { readonly kind: "committed" | "overwritten" | "snapshotTaken" | "snapshotRestored"; readonly index: number }
  | { readonly kind: "proposed" | "succeeded" | "refused" | "timedOut" | "disconnected"; readonly write: Write };

export type ModelEvent = Happening & { readonly id: number; readonly at: number; readonly member: MemberId };

export type ClusterState = {
  readonly now: number;
  readonly members: readonly MemberState[];
  /** In order of arrival. */
  readonly packets: readonly Packet[];
  readonly lastArrival: Arrival | undefined;
  /** Keys of `linkKey`. */
  readonly cutLinks: ReadonlySet<string>;
  /** Oldest first. */
  readonly events: readonly ModelEvent[];
};

/** Names a link in both of its directions. */
export function linkKey(a: MemberId, b: MemberId): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}

/** The members that believe they lead, the newest term first. */
export function leadersOf({ members }: ClusterState): MemberState[] {
  return members.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term);
}

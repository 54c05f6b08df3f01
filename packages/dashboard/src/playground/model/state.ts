/**
 * The observable state of the model. All values are immutable, so the page can draw them and the tour can keep them.
 */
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

/** `write` is undefined for the empty entry that a new leader appends. */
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
  /** The member that got this member's vote in the current term. In both `vote` and `leader`, 0 means none. */
  readonly vote: MemberId;
  readonly leader: MemberId;
  /** The election timer, in ticks. It is undefined for leaders and stopped members. */
  readonly electionTimer: { readonly elapsed: number; readonly timeout: number } | undefined;
  /** The index of the last compacted entry. `entries` begins after it. */
  readonly compacted: number;
  readonly entries: readonly LogEntry[];
  readonly stored: number;
  readonly committed: number;
  readonly applied: number;
  /** The leader's view of each member's log. It is empty unless this member is the leader. */
  readonly progress: readonly FollowerProgress[];
  readonly store: ReadonlyMap<string, string>;
  readonly waitingRequests: readonly Write[];
  /** Raft's messages for the next Ready. */
  readonly outbox: readonly Message[];
  /** Messages that must not be sent until the disk write has finished. */
  readonly afterSync: readonly Message[];
  /** The Ready that the member is handling, until it calls `advance`. */
  readonly ready: Ready | undefined;
  /**
   * The messages in the transport's send queues. The queues are flushed before each event ends, so this list is empty
   * unless a trace callback reads it during an event.
   */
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

/** An event that the History panel lists. */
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
  /** The packets in flight, in the order in which they will arrive. */
  readonly packets: readonly Packet[];
  readonly lastArrival: Arrival | undefined;
  /** The links that are cut, as named by `linkKey`. */
  readonly cutLinks: ReadonlySet<string>;
  /** The most recent events, oldest first. */
  readonly events: readonly ModelEvent[];
};

/** Returns the name of the link between two members, which is the same for both directions. */
export function linkKey(a: MemberId, b: MemberId): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}

/** The members that believe they lead, the newest term first. */
export function leadersOf({ members }: ClusterState): MemberState[] {
  return members.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term);
}

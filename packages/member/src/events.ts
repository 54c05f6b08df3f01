/**
 * The input (events) and output (effects) of `Member.step`. The type parameter `W` is a waiter, which stands for a
 * caller that awaits a response. The member never looks inside a waiter. The server uses callbacks as waiters, and the
 * simulator uses records.
 */

import type { HostBackend } from "@quorate/base";
import type { ClusterMember, Machine, Outcome } from "@quorate/machine";
import type { ConfChange, EntryBatch, Message, Snapshot, SnapshotMetadata } from "@quorate/proto";
import type { Append } from "@quorate/raft";
import type { LogRange } from "@quorate/raftkit";
import type { FailureCode } from "./errors.ts";

export type { Append } from "@quorate/raft";

/**
 * The state of a member's free disk space.
 * - `low`: the member works as a follower, but avoids becoming the leader.
 * - `full`: the disk is full, and most members are short of space too. The member also refuses proposals.
 * - `away`: the disk is full, but most members have space. The member ignores its peers until it has space again.
 */
export type DiskSpace = "enough" | "low" | "full" | "away";

/** An input to `Member.step`. */
export type MemberEvent<W> =
  /** One tick of the clock (etcd: a heartbeat interval) has passed. */
  | { readonly kind: "tick" }
  /**
   * A client's request. The member takes ownership of `data`, the encoded InternalRaftRequest with `id` in its header.
   * Urgent requests free space, and are accepted when others are refused.
   */
  | {
      readonly kind: "propose";
      readonly id: bigint;
      readonly data: Uint8Array;
      readonly waiter: W;
      readonly isUrgent?: boolean;
    }
  /** A linearizable read. */
  | { readonly kind: "read"; readonly waiter: W }
  /** A change of membership; its id is a fresh request id. */
  | { readonly kind: "changeMembership"; readonly change: ConfChange; readonly waiter: W }
  | { readonly kind: "moveLeader"; readonly target: bigint; readonly waiter: W }
  /** A leader that cannot commit gives up its leadership, and lets the others campaign first. */
  | { readonly kind: "stepDown" }
  /**
   * A message from a peer. A MsgSnap is delivered only after the database that it carries is durable on this member.
   */
  | { readonly kind: "receive"; readonly message: Message }
  /** An append is durable. Appends must be reported in the order in which they appeared in the effects. */
  | { readonly kind: "appended"; readonly append: Append }
  /** The result of `Effects.readLog`: some entries starting at index `lo`, or undefined if they cannot be read. */
  | { readonly kind: "logRead"; readonly lo: number; readonly batch: EntryBatch | undefined }
  /** The snapshot file of `saveSnapshot` is durable. */
  | { readonly kind: "snapshotSaved"; readonly metadata: SnapshotMetadata }
  /** A received snapshot has been opened as a new backend and state machine. */
  | {
      readonly kind: "installed";
      readonly metadata: SnapshotMetadata;
      readonly machine: Machine;
      readonly backend: HostBackend;
    }
  | { readonly kind: "unreachable"; readonly id: bigint }
  /** A peer refuses connections, so its process has presumably exited. */
  | { readonly kind: "down"; readonly id: bigint }
  | { readonly kind: "disk"; readonly space: DiskSpace }
  /** The result of sending a snapshot to a peer. */
  | { readonly kind: "snapshotSent"; readonly id: bigint; readonly outcome: "finish" | "failure" }
  /** The result of `askVersions`: the version of each member, or undefined if that member did not respond. */
  | { readonly kind: "versions"; readonly versions: readonly (string | undefined)[] }
  /** Fast-forwards the election clock at startup, so that the member's downtime counts towards the timeout. */
  | { readonly kind: "advanceTicks"; readonly ticks: number }
  /** Campaigns as soon as all committed entries are applied: a single member need not wait for the timeout. */
  | { readonly kind: "campaign" };

/** The result of a request. `revision` is the store's revision, for the response header. */
export type Settled =
  | Exclude<Outcome, { readonly kind: "failed" | "skipped" }>
  /** A read may proceed, or a change of membership or leadership is done. */
  | { readonly kind: "confirmed" }
  | { readonly kind: "failed"; readonly code: FailureCode; readonly revision: number };

/** An applied membership change, for the transport. */
export type MembershipChange = {
  readonly change: "add" | "promote" | "update" | "remove";
  readonly member: ClusterMember;
};

/** The I/O that the caller of `Member.step` must perform, in any order unless a comment says otherwise. */
export type Effects<W> = {
  /** Send these now. */
  readonly messages: Message[];
  /**
   * Send each of these MsgSnaps together with a copy of the backend. First set the message's snapshot metadata to the
   * index, term and membership of that copy.
   */
  readonly snapshots: Message[];
  /** Write these to the WAL in this order. */
  readonly appends: Append[];
  /** Respond to each `waiters[i]` with `settled[i]`. Parallel arrays save an object per request on this hot path. */
  readonly waiters: W[];
  readonly settled: Settled[];
  readonly membership: MembershipChange[];
  /**
   * Save this snapshot once the appends are durable, then report `snapshotSaved`. The older log may then be released.
   */
  saveSnapshot: Snapshot | undefined;
  /** Read some of these entries from disk for a follower, then report `logRead`. */
  readLog: LogRange | undefined;
  /** Replace the backend with the one received for this snapshot, then report `installed`. */
  install: SnapshotMetadata | undefined;
  /** Ask all members for their versions, then report `versions`. */
  askVersions: boolean;
  /** The leader, or this member's raft role, has changed. */
  leadChanged: boolean;
  /**
   * This member was removed from the cluster. It should run a moment longer, so that the other members learn that the
   * removal is committed, and then stop.
   */
  removed: boolean;
  /** The error, if this step found the backend damaged. The member then applies no more entries (`Member.freeze`). */
  damage: unknown;
  /** Work is left, so step again in the next turn of the event loop, even if no event has arrived. */
  more: boolean;
  /** Step again after this many milliseconds, unless an event comes first. */
  stepAgainMs: number | undefined;
};

export function newEffects<W>(): Effects<W> {
  return {
    messages: [],
    snapshots: [],
    appends: [],
    waiters: [],
    settled: [],
    membership: [],
    saveSnapshot: undefined,
    readLog: undefined,
    install: undefined,
    askVersions: false,
    leadChanged: false,
    removed: false,
    damage: undefined,
    more: false,
    stepAgainMs: undefined,
  };
}

/** Asks for another call of `Member.step` within `ms`. An earlier deadline in `effects` is kept. */
export function stepWithin(effects: Pick<Effects<never>, "stepAgainMs">, ms: number): void {
  effects.stepAgainMs = Math.min(effects.stepAgainMs ?? ms, ms);
}

export const CONFIRMED: Settled = { kind: "confirmed" };

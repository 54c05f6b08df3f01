/**
 * The leader's view of one peer's log, and the flow control of appends to it. This file has all state transitions.
 *
 *              rejection, unreachable              log compacted below `next`
 *   Replicate ------------------------> Probe  ------------------------------> Snapshot
 *       ^                                | ^                                      |
 *       +--------------------------------+ +--------------------------------------+
 *            first acknowledgement             reportSnapshot, or peer caught up
 *
 * Probe: one append at a time, until the last index at which the logs match is known.
 * Replicate: appends are pipelined. `next` advances without waiting for acknowledgements, up to the in-flight limit.
 * Snapshot: no appends are sent until the outcome of the snapshot is known.
 */
import { assert, unreachable } from "@quorate/base";
import type { Index, NodeId } from "../types.ts";
import { Inflights } from "./inflights.ts";

export const ProgressState = { Probe: 0, Replicate: 1, Snapshot: 2 } as const;
export type ProgressState = (typeof ProgressState)[keyof typeof ProgressState];

const STATE_NAMES = ["StateProbe", "StateReplicate", "StateSnapshot"] as const;

/** etcd's text for a progress state. */
export function progressStateName(state: ProgressState): string {
  return STATE_NAMES[state];
}

/** The initial values of a `Progress`. */
export type ProgressInit = {
  readonly id: NodeId;
  readonly match: Index;
  readonly next: Index;
  readonly isLearner: boolean;
  readonly recentActive: boolean;
  readonly maxInflight: number;
  readonly maxInflightBytes: number;
};

export class Progress {
  readonly id: NodeId;
  /** Highest index known to be durable on the peer. Invariant: match < next. */
  match: Index;
  /** Index of the next entry to send. In Snapshot state: pendingSnapshot + 1. */
  next: Index;
  state: ProgressState = ProgressState.Probe;
  /** Index of the snapshot being sent; 0 outside Snapshot state. */
  pendingSnapshot: Index = 0;
  /** True if the peer has responded since the leader last checked that a quorum is active. */
  recentActive: boolean;
  /** Pauses appends until an acknowledgement or a heartbeat response arrives. Used in Probe and Replicate state. */
  msgAppFlowPaused = false;
  readonly inflights: Inflights;
  isLearner: boolean;
  /**
   * The highest commit index sent to the peer, tracked to avoid empty appends that tell the peer nothing new. It is
   * lowered whenever `next` is lowered.
   */
  sentCommit: Index = 0;

  constructor(init: ProgressInit, inflights: Inflights = new Inflights(init.maxInflight, init.maxInflightBytes)) {
    this.id = init.id;
    this.match = init.match;
    this.next = init.next;
    this.recentActive = init.recentActive;
    this.isLearner = init.isLearner;
    this.inflights = inflights;
  }

  /** An independent copy, for a configuration change or a status report. */
  clone(): Progress {
    const copy = new Progress({ ...this, maxInflight: 0, maxInflightBytes: 0 }, this.inflights.clone());
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.msgAppFlowPaused = this.msgAppFlowPaused;
    copy.sentCommit = this.sentCommit;
    return copy;
  }

  /**
   * Enters the Probe state. If a snapshot was just sent, probing starts after the snapshot's index, even if the peer
   * has not acknowledged the snapshot yet.
   */
  becomeProbe(): void {
    const afterSnapshot = this.state === ProgressState.Snapshot ? this.pendingSnapshot + 1 : 0;
    this.#enter(ProgressState.Probe);
    this.next = Math.max(this.match + 1, afterSnapshot);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.#enter(ProgressState.Replicate);
    this.next = this.match + 1;
  }

  becomeSnapshot(snapshotIndex: Index): void {
    this.#enter(ProgressState.Snapshot);
    this.pendingSnapshot = snapshotIndex;
    this.next = snapshotIndex + 1;
    this.sentCommit = snapshotIndex;
  }

  /** Records that an append was sent with `entries` entries and `bytes` of payload. */
  sentEntries(entries: number, bytes: number): void {
    if (this.state === ProgressState.Replicate) {
      if (entries > 0) {
        this.next += entries;
        this.inflights.add(this.next - 1, bytes);
      }
      this.msgAppFlowPaused = this.inflights.full();
      return;
    }
    assert(this.state === ProgressState.Probe, "sending append in unhandled state StateSnapshot");
    if (entries > 0) this.msgAppFlowPaused = true;
  }

  /** Returns true if sending the commit index `index` could advance the peer's commit index. */
  canBumpCommit(index: Index): boolean {
    return index > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /** Records an acknowledgement up to `index`. Returns false if it does not advance `match`. */
  maybeUpdate(index: Index): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.msgAppFlowPaused = false;
    return true;
  }

  /**
   * Lowers `next` after a rejected append. `rejected` is the index before that append's entries, and `matchHint` is the
   * last index at which the logs can match. Returns false for a stale rejection, which changes nothing.
   */
  maybeDecrTo(rejected: Index, matchHint: Index): boolean {
    if (this.state === ProgressState.Replicate) {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      this.sentCommit = Math.min(this.sentCommit, this.next - 1);
      return true;
    }
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, matchHint + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.msgAppFlowPaused = false;
    return true;
  }

  /** Returns true if no append may be sent now. */
  isPaused(): boolean {
    switch (this.state) {
      case ProgressState.Probe:
      case ProgressState.Replicate:
        return this.msgAppFlowPaused;
      case ProgressState.Snapshot:
        return true;
      default:
        return unreachable(this.state);
    }
  }

  /** Formats the progress as etcd does. */
  toString(): string {
    let text = `${progressStateName(this.state)} match=${this.match} next=${this.next}`;
    if (this.isLearner) text += " learner";
    if (this.isPaused()) text += " paused";
    if (this.pendingSnapshot > 0) text += ` pendingSnap=${this.pendingSnapshot}`;
    if (!this.recentActive) text += " inactive";
    if (this.inflights.count > 0) {
      text += ` inflight=${this.inflights.count}`;
      if (this.inflights.full()) text += "[full]";
    }
    return text;
  }

  #enter(state: ProgressState): void {
    this.msgAppFlowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }
}

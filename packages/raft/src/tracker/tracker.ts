/**
 * Tracks the current configuration, each peer's progress (used by a leader), and the votes of the current election. It
 * is part of raft's state, and never sends messages.
 */
import { compareIds } from "@quorate/base";
import { type ConfState, newConfState } from "@quorate/proto";
import { JointConfig } from "../quorum/joint.ts";
import { VoteResult } from "../quorum/vote-result.ts";
import type { Index, NodeId } from "../types.ts";
import { Progress } from "./progress.ts";

/**
 * The voters and learners of the cluster. Invariants (checked by confchange/changer.ts):
 * 1. learners and voters are disjoint;
 * 2. learnersNext are outgoing voters that become learners when the joint configuration is left;
 * 3. outside a joint configuration learnersNext is empty and autoLeave is false.
 */
export type TrackerConfig = {
  readonly voters: JointConfig;
  /** If true, the leader proposes to leave the joint configuration as soon as it has applied that configuration. */
  readonly autoLeave: boolean;
  readonly learners: ReadonlySet<NodeId>;
  readonly learnersNext: ReadonlySet<NodeId>;
};

export const emptyConfig: TrackerConfig = {
  voters: new JointConfig(),
  autoLeave: false,
  learners: new Set(),
  learnersNext: new Set(),
};

/** Formats a configuration as etcd does: `voters=(1 2)&&(1) learners=(3) learners_next=(4) autoleave`. */
export function describeConfig(config: TrackerConfig): string {
  let text = `voters=${config.voters}`;
  if (config.learners.size > 0) text += ` learners=(${hexIds(config.learners)})`;
  if (config.learnersNext.size > 0) text += ` learners_next=(${hexIds(config.learnersNext)})`;
  if (config.autoLeave) text += " autoleave";
  return text;
}

/** Progress records by id. */
export type ProgressMap = ReadonlyMap<NodeId, Progress>;

/** The counts of an election so far, and its outcome. */
export type Tally = { readonly granted: number; readonly rejected: number; readonly result: VoteResult };

export class ProgressTracker {
  readonly maxInflight: number;
  readonly maxInflightBytes: number;
  #config: TrackerConfig = emptyConfig;
  #progress: ProgressMap = new Map();
  #sorted: readonly Progress[] = [];
  readonly #votes = new Map<NodeId, boolean>();
  /** Looks up a peer's match index. It is a field so that `committed` need not allocate a closure on every call. */
  readonly #matchOf = (id: NodeId): Index | undefined => this.#progress.get(id)?.match;

  constructor(limits: { readonly maxInflight: number; readonly maxInflightBytes: number }) {
    this.maxInflight = limits.maxInflight;
    this.maxInflightBytes = limits.maxInflightBytes;
  }

  get config(): TrackerConfig {
    return this.#config;
  }

  get progress(): ProgressMap {
    return this.#progress;
  }

  /** All peers, including this member, in order of id. Messages are sent in this order. */
  get peers(): readonly Progress[] {
    return this.#sorted;
  }

  /** Replaces the configuration and the progress records. */
  install(config: TrackerConfig, progress: ProgressMap): void {
    this.#config = config;
    this.#progress = progress;
    this.#sorted = [...progress.values()].sort((a, b) => compareIds(a.id, b.id));
  }

  /** A tracker with the same configuration; the progress records are shared. */
  copy(): ProgressTracker {
    const copy = new ProgressTracker(this);
    copy.install(this.#config, this.#progress);
    return copy;
  }

  /** Resets all progress for a new term or role. Learner flags are kept. */
  resetProgress(self: NodeId, lastIndex: Index): void {
    const fresh = new Map<NodeId, Progress>();
    for (const peer of this.#sorted) {
      fresh.set(
        peer.id,
        new Progress({
          id: peer.id,
          match: peer.id === self ? lastIndex : 0,
          next: lastIndex + 1,
          isLearner: peer.isLearner,
          recentActive: false,
          maxInflight: this.maxInflight,
          maxInflightBytes: this.maxInflightBytes,
        }),
      );
    }
    this.install(this.#config, fresh);
  }

  /** Returns true if there is exactly one voter and no joint configuration. */
  isSingleton(): boolean {
    return this.#config.voters.incoming.size === 1 && !this.#config.voters.isJoint();
  }

  /** The largest index that a quorum holds durably. */
  committed(): Index {
    return this.#config.voters.committedIndex(this.#matchOf);
  }

  /** Returns true if a quorum of voters has responded since the last check-quorum round. */
  quorumActive(): boolean {
    const active = (id: NodeId): boolean | undefined => {
      const peer = this.#progress.get(id);
      return peer === undefined || peer.isLearner ? undefined : peer.recentActive;
    };
    return this.#config.voters.voteResult(active) === VoteResult.VoteWon;
  }

  resetVotes(): void {
    this.#votes.clear();
  }

  /** Records a vote. Only a peer's first vote counts. */
  recordVote(id: NodeId, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted);
  }

  /** Counts the votes. Votes from learners and from ids outside the configuration are ignored. */
  tallyVotes(): Tally {
    let granted = 0;
    let rejected = 0;
    for (const peer of this.#sorted) {
      const vote = peer.isLearner ? undefined : this.#votes.get(peer.id);
      if (vote === true) granted++;
      if (vote === false) rejected++;
    }
    return { granted, rejected, result: this.#config.voters.voteResult((id) => this.#votes.get(id)) };
  }

  voterNodes(): NodeId[] {
    return [...this.#config.voters.ids()];
  }

  learnerNodes(): NodeId[] {
    return sortedIds(this.#config.learners);
  }

  /** The configuration in the form that snapshots and the WAL store. */
  confState(): ConfState {
    const { voters, learners, learnersNext, autoLeave } = this.#config;
    return newConfState({
      voters: [...voters.incoming.ids()],
      votersOutgoing: [...voters.outgoing.ids()],
      learners: sortedIds(learners),
      learnersNext: sortedIds(learnersNext),
      autoLeave,
    });
  }
}

/** Ids in ascending order. */
export function sortedIds(ids: Iterable<NodeId>): NodeId[] {
  return [...ids].sort(compareIds);
}

function hexIds(ids: Iterable<NodeId>): string {
  return sortedIds(ids)
    .map((id) => id.toString(16))
    .join(" ");
}

/**
 * Publishes what is committed, in log order: commands to the state machine, and membership changes to raft and the
 * transport. A snapshot from the leader replaces everything before it. Owns the applied index and the ConfState at that
 * index.
 */
import { assert, EMPTY_BYTES, type Logger, type TracePoints } from "@quorate/base";
import { ConfChangeType, type ConfState, type Entry, EntryType, type Snapshot } from "@quorate/proto";
import { type ConfChangeAny, confChangeAsV2, confChangeOfEntry, NONE, type Node } from "@quorate/raft";
import { applyChange, changeProblem, type Members, neutralized, urlOf } from "../members.ts";

export type CommittedEntry = { readonly term: number; readonly index: number; readonly data: Uint8Array };

export type PublisherDeps = {
  readonly memberId: bigint;
  readonly node: Node;
  readonly members: Members;
  readonly peers: {
    readonly addPeer: (id: bigint, url: string) => void;
    readonly removePeer: (id: bigint) => void;
  };
  /** Applies committed entries in order, each at most once between restarts. */
  readonly publish: (entries: readonly CommittedEntry[]) => void;
  /**
   * Replaces members and application state by a snapshot's data. If it returns a promise, nothing is applied before
   * that resolves.
   */
  readonly recover: (data: Uint8Array, index: number) => unknown;
  readonly onApplied: (index: number) => void;
  /** A configuration change was committed. `problem` says why it had no effect. */
  readonly onConfChange: (id: bigint, problem: string | undefined) => void;
  /** This member applied its own removal. */
  readonly onRemoved: () => void;
  readonly logger: Logger;
  readonly trace: TracePoints;
};

export class Publisher {
  readonly #deps: PublisherDeps;
  #confState: ConfState;
  #appliedIndex: number;

  constructor(deps: PublisherDeps, start: { readonly confState: ConfState; readonly appliedIndex: number }) {
    this.#deps = deps;
    this.#confState = start.confState;
    this.#appliedIndex = start.appliedIndex;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get confState(): ConfState {
    return this.#confState;
  }

  /** Restores a received snapshot, which is on disk. Returns a promise if that takes time. */
  publishSnapshot(snapshot: Snapshot): Promise<void> | undefined {
    const { index, confState } = snapshot.metadata;
    this.#deps.logger.info(`publishing snapshot at index ${index}, applied ${this.#appliedIndex}`);
    assert(index > this.#appliedIndex, `snapshot index ${index} is ahead of the applied index ${this.#appliedIndex}`);
    const restored = (): undefined => {
      this.#confState = confState;
      this.#setApplied(index);
    };
    const restoring = this.#deps.recover(snapshot.data ?? EMPTY_BYTES, index);
    return restoring instanceof Promise ? restoring.then(restored) : restored();
  }

  /** Publishes committed entries (step 20 of docs/guides/walkthrough.md). */
  publishEntries(entries: readonly Entry[]): void {
    let batch: CommittedEntry[] = [];
    for (const entry of entries) {
      assert(entry.index > this.#appliedIndex, `entry ${entry.index} was applied before`);
      const change = confChangeOfEntry(entry);
      if (change !== undefined) {
        this.#publish(batch);
        batch = [];
        this.#applyConfChange(change);
      } else if (entry.data !== undefined && entry.data.length > 0) {
        batch.push({ term: entry.term, index: entry.index, data: entry.data });
      }
    }
    this.#publish(batch);
    this.#setApplied(entries[entries.length - 1]?.index ?? this.#appliedIndex);
  }

  /** Applies a single committed entry, so that the caller can yield to the event loop between entries. */
  publishEntry(entry: Entry): void {
    const { type, term, index, data } = entry;
    if (type !== EntryType.EntryNormal || !data?.length) return this.publishEntries([entry]);
    assert(index > this.#appliedIndex, "an entry is applied once");
    this.#publish([{ term, index, data }]);
    this.#setApplied(index);
  }

  #publish(entries: readonly CommittedEntry[]): void {
    const last = entries[entries.length - 1];
    if (last === undefined) return;
    const { trace, memberId, publish } = this.#deps;
    if (trace.active) trace.emit("raftNode.publishEntries", memberId, { term: last.term, index: last.index });
    publish(entries);
  }

  /** Applies a membership change. Raft must also be told about an invalid change, which is passed as a no-op. */
  #applyConfChange(any: ConfChangeAny): void {
    assert(any.kind === "v1", "one member is changed at a time");
    const { members, node, peers, memberId, onConfChange, onRemoved } = this.#deps;
    const { change } = any;
    const problem = changeProblem(members, change);
    const effective: ConfChangeAny = problem === undefined ? any : { kind: "v1", change: neutralized(change) };
    this.#confState = node.applyConfChange(confChangeAsV2(effective));
    if (problem === undefined) {
      const isRemoval = change.type === ConfChangeType.ConfChangeRemoveNode;
      applyChange(members, change);
      if (change.nodeId !== memberId) {
        if (isRemoval) peers.removePeer(change.nodeId);
        else peers.addPeer(change.nodeId, urlOf(change));
      } else if (isRemoval) {
        onRemoved();
      }
    }
    if (change.id !== NONE) onConfChange(change.id, problem);
  }

  #setApplied(index: number): void {
    this.#appliedIndex = index;
    this.#deps.onApplied(index);
  }
}

/**
 * Collects the proposals of one step, and keeps them across steps while no leader is known. They go to raft as a batch,
 * so that they share one append, one sync and one message per follower.
 */
import type { Entry } from "@quorate/proto";

/** The maximum number of proposals in one MsgProp. */
const MAX_BATCHED_PROPOSALS = 1_024;

const NO_IDS: readonly never[] = [];

export class Outbox {
  #ids: bigint[] = [];
  #entries: Entry[] = [];

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  get ids(): readonly bigint[] {
    return this.#ids;
  }

  /** @param id 0n if there is no waiter. */
  add(id: bigint, entry: Entry): void {
    this.#ids.push(id);
    this.#entries.push(entry);
  }

  /** Passes all queued proposals to raft, and returns the ids of the proposals that raft has dropped. */
  flush(raft: { propose(entries: Entry[]): boolean }): readonly bigint[] {
    const ids = this.#ids;
    const entries = this.#entries;
    this.#ids = [];
    this.#entries = [];
    if (entries.length <= MAX_BATCHED_PROPOSALS) return raft.propose(entries) ? NO_IDS : ids;
    const dropped: bigint[] = [];
    for (let at = 0; at < entries.length; at += MAX_BATCHED_PROPOSALS) {
      const end = at + MAX_BATCHED_PROPOSALS;
      if (!raft.propose(entries.slice(at, end))) dropped.push(...ids.slice(at, end));
    }
    return dropped;
  }

  /** Drops the queued proposals whose ids are not in `waiting`. */
  keep(waiting: { has(id: bigint): boolean }): void {
    if (this.isEmpty) return;
    const kept = this.#ids.map((id) => waiting.has(id));
    this.#ids = this.#ids.filter((_, i) => kept[i]);
    this.#entries = this.#entries.filter((_, i) => kept[i]);
  }
}

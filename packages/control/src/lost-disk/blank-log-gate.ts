/**
 * Holds back raft messages until it is clear that this member has not lost its disk. The gate is used if the member
 * starts with a blank log, which has no entry from a leader. When a peer's first message arrives, the gate asks that
 * peer whether this member has run before. The peer's messages wait for the response.
 *
 * A check at startup is not enough. After a power failure all members start together, so no peer responds yet. A member
 * with a wiped disk would pass that check and then vote.
 *
 *     a sender is  its messages     next state
 *     unknown      start the check  waiting
 *     waiting      are queued       refused if it knows this member from an earlier run, and otherwise accepted
 *     accepted     are delivered    none
 *     refused      are dropped      none; this member must stop
 */
import { assert, type StartError } from "@quorate/base";
import type { Message } from "@quorate/proto";

/** The limit on queued messages from all senders together. Further messages are dropped, which raft tolerates. */
const MAX_WAITING = 1_000;

export type BlankLogGateDeps = {
  /**
   * Asks a peer whether this member has run before. Calls back with an error if the peer says yes. Calls back with
   * undefined if the peer says no or does not respond.
   */
  readonly check: (id: bigint, done: (refusal: StartError | undefined) => void) => void;
  /**
   * Returns true if this process may already have published the member's client URLs. A peer that lists those URLs is
   * then no evidence that the member ran before and lost its disk.
   */
  readonly mayHavePublished: () => boolean;
  /** Called when a peer knows this member from an earlier run. The member must stop. */
  readonly onRefused: (refusal: StartError) => void;
};

/** Passes a message to the member. Returns false if its queue is full. */
type Deliver = (message: Message) => boolean;

export class BlankLogGate {
  readonly #deps: BlankLogGateDeps;
  /** For each sender, whether its messages are accepted, or the queue of its messages while it is being checked. */
  readonly #senders = new Map<bigint, "accepted" | "refused" | (() => void)[]>();
  /** The total length of the queues in `#senders`. It is at most `MAX_WAITING`. */
  #waiting = 0;

  constructor(deps: BlankLogGateDeps) {
    this.#deps = deps;
  }

  /**
   * Delivers a message, or queues it until its sender has been checked. Returns false only if `deliver` was called at
   * once and returned false.
   */
  receive(message: Message, deliver: Deliver): boolean {
    const state = this.#senders.get(message.from);
    if (state === "accepted") return deliver(message);
    if (state === "refused" || this.#waiting >= MAX_WAITING) return true;
    const queue = state ?? [];
    queue.push(() => deliver(message));
    this.#waiting++;
    if (state === undefined) this.#check(message.from, queue);
    return true;
  }

  #check(id: bigint, queue: (() => void)[]): void {
    const { check, mayHavePublished, onRefused } = this.#deps;
    assert(!this.#senders.has(id), "each sender is checked once");
    this.#senders.set(id, queue);
    check(id, (refusal) => {
      const isRefused = refusal !== undefined && !mayHavePublished();
      this.#senders.set(id, isRefused ? "refused" : "accepted");
      assert(this.#waiting >= queue.length, "every waiting message is counted");
      this.#waiting -= queue.length;
      if (isRefused) onRefused(refusal);
      else for (const deliver of queue) deliver();
    });
  }
}

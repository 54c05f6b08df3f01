/**
 * Keeps the leadership with a replica for which a program has asked. A new leader with a backlog would otherwise pass
 * it on at once (handover.ts), because raft does not tell it why it was elected.
 *
 * So the caller's replica tells it, with each attempt and when the call resolves. That message has a type that is
 * unknown to raft, so earlier releases ignore it.
 */
import { type Message, type MessageType, newMessage } from "@quorate/proto";
import { NONE } from "@quorate/raft";

const HOLD_TYPE = 120 as MessageType;
const HOLD_TICKS = 100;

export type LeaderHoldDeps = {
  readonly id: bigint;
  readonly tickMs: number;
  readonly now: () => number;
  readonly send: (message: Message) => void;
};

export class LeaderHold {
  readonly #deps: LeaderHoldDeps;
  #untilMs = Number.NEGATIVE_INFINITY;

  constructor(deps: LeaderHoldDeps) {
    this.#deps = deps;
  }

  /** True if this replica was recently asked to lead. */
  get isHeld(): boolean {
    return this.#deps.now() < this.#untilMs;
  }

  /** Tells a member, which may be this one, that a program wants it to lead. */
  request(to: bigint): void {
    const { id, send } = this.#deps;
    const message = newMessage({ type: HOLD_TYPE, from: id, to });
    if (to === id) this.receive(message);
    else send(message);
  }

  /** Returns true if the message was such a request. */
  receive({ type }: Message): boolean {
    if (type === HOLD_TYPE) this.#untilMs = this.#deps.now() + HOLD_TICKS * this.#deps.tickMs;
    return type === HOLD_TYPE;
  }

  /** A request does not outlast the election of another replica. */
  leaderChanged(leader: bigint): void {
    if (leader !== NONE && leader !== this.#deps.id) this.#untilMs = Number.NEGATIVE_INFINITY;
  }
}

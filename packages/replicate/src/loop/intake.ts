/**
 * Holds back the messages that would make the log grow, while the disk allows no more (disk-pressure.ts). To raft they
 * are merely late. Dropping them instead would make their senders repeat them. Heartbeats and votes never wait.
 */
import { RingQueue } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { payloadsSize } from "@quorate/raft";

/** The senders' windows bound the bytes. Further messages are lost. */
const MAX_HELD = 4_096;

export class Intake {
  readonly #allowance: () => number;
  readonly #step: (message: Message) => void;
  readonly #held = new RingQueue<Message>(MAX_HELD);
  /** The bytes that raft has got, but has not handed out for writing yet. */
  #passedBytes = 0;

  constructor(allowance: () => number, step: (message: Message) => void) {
    this.#allowance = allowance;
    this.#step = step;
  }

  receive(message: Message): void {
    if (message.type !== MessageType.MsgApp && message.type !== MessageType.MsgProp) return this.#step(message);
    if (this.#held.length === 0 && this.#hasRoom) this.#pass(message);
    else this.#held.push(message);
  }

  /** Call this after each Ready, and at each tick. */
  advance(): void {
    this.#passedBytes = 0;
    while (this.#held.length > 0 && this.#hasRoom) this.#pass(this.#held.shift()!);
  }

  get #hasRoom(): boolean {
    return this.#passedBytes < this.#allowance();
  }

  #pass(message: Message): void {
    this.#passedBytes += payloadsSize(message.entries);
    this.#step(message);
  }
}

/**
 * Holds proposals that followers forwarded while this member transfers its leadership or knows no leader. Raft would
 * drop them, and their clients would time out; held, they go to the next leader. To raft, what does not fit was lost.
 */
import type { Message } from "@quorate/proto";

/** The limit: a few turns of full load. */
const MAX_HELD_BYTES = 64 * 1024 * 1024;
/** The overhead of a message, and of each entry beyond its payload. */
const OVERHEAD_BYTES = 128;

export class HeldProposals {
  readonly #maxTicks: number;
  #messages: Message[] = [];
  #bytes = 0;
  #ticks = 0;
  #awaitedIndex = 0;

  /** @param maxTicks after this many ticks without a leader, the clients have timed out. */
  constructor(maxTicks: number) {
    this.#maxTicks = maxTicks;
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  /** Whether there are proposals that may go to a leader now. */
  isDue(commitIndex: number): boolean {
    return !this.isEmpty && commitIndex >= this.#awaitedIndex;
  }

  /** @param awaitedIndex must be committed first. A new leader ignores a membership change until it has committed. */
  add(message: Message, awaitedIndex = 0): void {
    const bytes = message.entries.reduce((sum, { data }) => sum + OVERHEAD_BYTES + (data?.length ?? 0), OVERHEAD_BYTES);
    if (this.#bytes + bytes > MAX_HELD_BYTES) return;
    this.#messages.push(message);
    this.#bytes += bytes;
    this.#awaitedIndex = Math.max(this.#awaitedIndex, awaitedIndex);
  }

  /** All held proposals, in order of arrival. */
  take(): Message[] {
    const messages = this.#messages;
    this.#messages = [];
    this.#bytes = 0;
    this.#ticks = 0;
    this.#awaitedIndex = 0;
    return messages;
  }

  tick(): void {
    if (!this.isEmpty && ++this.#ticks > this.#maxTicks) this.take();
  }
}

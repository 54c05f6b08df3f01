/**
 * Holds forwarded proposals that arrive during a leadership transfer, or while this member knows no leader. Raft would
 * drop such proposals, and their clients would time out. This class keeps them for the next leader. Once the size limit
 * is reached, further proposals are dropped like lost messages.
 */
import type { Message } from "@quorate/proto";

/** The size limit of the held proposals. It is enough for a few turns of the event loop under full load. */
const MAX_HELD_BYTES = 64 * 1024 * 1024;
/** The overhead of a message, and of each entry beyond its payload. */
const OVERHEAD_BYTES = 128;

export class HeldProposals {
  readonly #maxTicks: number;
  #messages: Message[] = [];
  #bytes = 0;
  #ticks = 0;
  #awaitedIndex = 0;

  /** @param maxTicks how long to hold proposals. After this many ticks, their clients are assumed to have given up. */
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

  /**
   * Holds a proposal, or drops it if the size limit is reached.
   * @param awaitedIndex the proposals are held until this index is committed. A membership change needs this, because a
   *   new leader ignores such a change until it has committed an entry of its own term.
   */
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

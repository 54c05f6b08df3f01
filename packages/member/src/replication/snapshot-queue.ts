/**
 * Orders the snapshots that a leader sends. A transfer to a voter or an ordinary learner starts at once. A transfer to
 * a read replica starts only while no other transfer is running. The queue holds at most one message for each member.
 */
import type { Message } from "@quorate/proto";

export class SnapshotQueue {
  readonly #sending = new Set<bigint>();
  readonly #waiting = new Map<bigint, Message>();

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  add(message: Message): void {
    this.#waiting.set(message.to, message);
  }

  /** Returns the messages whose transfers start now, and drops those that raft no longer waits for. */
  take(isReplica: (id: bigint) => boolean, isAwaited: (id: bigint) => boolean): Message[] {
    for (const id of this.#waiting.keys()) if (!isAwaited(id)) this.#waiting.delete(id);
    const waiting = [...this.#waiting.values()];
    const urgent = waiting.filter(({ to }) => !isReplica(to));
    const started = urgent.length > 0 || this.#sending.size > 0 ? urgent : waiting.slice(0, 1);
    for (const { to } of started) {
      this.#waiting.delete(to);
      this.#sending.add(to);
    }
    return started;
  }

  /** Notes that a transfer has ended, whether or not it succeeded. */
  sent(id: bigint): void {
    this.#sending.delete(id);
  }

  /** Forgets all transfers when the leader changes, because the end of an earlier term's transfer may go unreported. */
  reset(): void {
    this.#sending.clear();
    this.#waiting.clear();
  }
}

/** One direction of a link with a rate. Its busy connections share that rate equally, and each keeps its order. */
import type { Clock } from "./clock.ts";

type Transmission = { bytesLeft: number; readonly onSent: () => void };

export class ThinLink {
  readonly #clock: Clock;
  readonly #bytesPerMs: () => number;
  /** The connections that have something to send. */
  readonly #queues = new Map<unknown, Transmission[]>();
  #updatedMs = 0;
  /** Counts the updates, so that an event which an earlier one has planned does nothing. */
  #updates = 0;

  constructor(clock: Clock, bytesPerMs: () => number) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerMs;
  }

  get isBusy(): boolean {
    return this.#queues.size > 0;
  }

  queued(connection: unknown): number {
    return this.#queues.get(connection)?.length ?? 0;
  }

  send(connection: unknown, bytes: number, onSent: () => void): void {
    this.#advance();
    const queue = this.#queues.getOrInsert(connection, []);
    queue.push({ bytesLeft: bytes, onSent });
    this.#planNext();
  }

  drop(connection: unknown): void {
    this.#advance();
    this.#queues.delete(connection);
    this.#planNext();
  }

  #advance(): void {
    const { nowMs } = this.#clock;
    const share = ((nowMs - this.#updatedMs) * this.#bytesPerMs()) / this.#queues.size;
    this.#updatedMs = nowMs;
    for (const [connection, queue] of this.#queues) {
      queue[0]!.bytesLeft -= share;
      if (queue[0]!.bytesLeft > 0.5) continue;
      if (queue.length === 1) this.#queues.delete(connection);
      queue.shift()!.onSent();
    }
  }

  #planNext(): void {
    const update = ++this.#updates;
    if (!this.isBusy) return;
    const bytes = Math.min(...Array.from(this.#queues.values(), (queue) => queue[0]!.bytesLeft));
    this.#clock.at(this.#clock.nowMs + (bytes * this.#queues.size) / this.#bytesPerMs(), () => {
      if (update !== this.#updates) return;
      this.#advance();
      this.#planNext();
    });
  }
}

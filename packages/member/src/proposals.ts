/**
 * Requests on their way through the log: who waits for which id, and until when. All wait equally long, so they run out in the order
 * in which they came. It owns the table; what a timeout is called depends on the leader and is asked for.
 */
import { lowHalf, SerialMap } from "@quorate/base";

/** Requests that may be under way at once; more are told that there are too many. */
export const MAX_PENDING_PROPOSALS = 65_536;

export type Pending<W> = { readonly id: bigint; readonly waiter: W; readonly startedMs: number };

export class Proposals<W> {
  readonly #pending = new SerialMap<Pending<W>>();
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  get size(): number {
    return this.#pending.size;
  }

  get isFull(): boolean {
    return this.#pending.size >= MAX_PENDING_PROPOSALS;
  }

  /** All that wait, in the order in which they came. */
  get ids(): Iterable<bigint> {
    return Array.from(this.#pending.values(), ({ id }) => id);
  }

  has(id: bigint): boolean {
    return this.#pending.get(keyOf(id))?.id === id;
  }

  add(id: bigint, waiter: W, nowMs: number): void {
    this.#pending.add(keyOf(id), { id, waiter, startedMs: nowMs });
  }

  /** Whoever waits for `id`, who does so no longer. */
  take(id: bigint): W | undefined {
    const key = keyOf(id);
    const pending = this.#pending.get(key);
    if (pending?.id !== id) return undefined;
    this.#pending.delete(key);
    return pending.waiter;
  }

  /** Gives back those whose time has run out. */
  takeExpired(nowMs: number): readonly Pending<W>[] {
    const expired: Pending<W>[] = [];
    for (let pending = this.#pending.oldest; pending !== undefined; pending = this.#pending.oldest) {
      if (pending.startedMs + this.#timeoutMs > nowMs) break;
      this.#pending.delete(keyOf(pending.id));
      expired.push(pending);
    }
    return expired;
  }

  /** Gives back all that wait. */
  takeAll(): readonly Pending<W>[] {
    const all = [...this.#pending.values()];
    this.#pending.clear();
    return all;
  }
}

/** A member counts its ids up, and not by 2^30 while one waits. */
function keyOf(id: bigint): number {
  return lowHalf(id) & 0x3fff_ffff;
}

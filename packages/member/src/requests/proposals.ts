/**
 * The table of pending proposals, which maps each request id to its waiter and start time. All proposals have the same
 * timeout, so they expire in order of arrival. The caller chooses the error for an expired proposal, because that error
 * depends on the state of the leader.
 */
import { lowHalf, SerialMap } from "@quorate/base";

/** The limit of requests in flight; further ones get "too many requests". */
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

  /** The ids of all pending proposals, in order of arrival. */
  get ids(): Iterable<bigint> {
    return Array.from(this.#pending.values(), ({ id }) => id);
  }

  has(id: bigint): boolean {
    return this.#pending.get(keyOf(id))?.id === id;
  }

  add(id: bigint, waiter: W, nowMs: number): void {
    this.#pending.add(keyOf(id), { id, waiter, startedMs: nowMs });
  }

  /** Removes and returns the waiter of `id`. */
  take(id: bigint): W | undefined {
    const key = keyOf(id);
    const pending = this.#pending.get(key);
    if (pending?.id !== id) return undefined;
    this.#pending.delete(key);
    return pending.waiter;
  }

  /** Removes and returns the expired waiters. */
  takeExpired(nowMs: number): readonly Pending<W>[] {
    const expired: Pending<W>[] = [];
    for (let pending = this.#pending.oldest; pending !== undefined; pending = this.#pending.oldest) {
      if (pending.startedMs + this.#timeoutMs > nowMs) break;
      this.#pending.delete(keyOf(pending.id));
      expired.push(pending);
    }
    return expired;
  }

  /** Removes and returns all waiters. */
  takeAll(): readonly Pending<W>[] {
    const all = [...this.#pending.values()];
    this.#pending.clear();
    return all;
  }
}

/**
 * Returns the low 30 bits of a request id. They are unique among pending proposals, because ids ascend and a member
 * issues fewer than 2^30 before a proposal times out.
 */
function keyOf(id: bigint): number {
  return lowHalf(id) & 0x3fff_ffff;
}

/**
 * Remembers the outcomes of recent writes by an ID, within bounds on time, count and bytes.
 *
 * Finished writes are kept in two generations. When the newer one is full or a minute old, the older one is dropped. So
 * at least one full generation is remembered, at most two are, and no entry needs a timer of its own.
 */
import { type Cancel, KeyMap, type Timers } from "@quorate/base";
import type { StatusCode } from "@quorate/grpc";

/** An encoded response, or a failure. */
export type Outcome = Uint8Array | { readonly code: StatusCode; readonly message: string };
type Listener = (outcome: Outcome) => void;

const GENERATION_MS = 60_000;
const GENERATION_WRITES = 10_000;
const GENERATION_BYTES = 8 * 1024 * 1024;

export class WriteMemory {
  readonly #timers: Timers;
  /** The writes that have not ended, with the repeats that wait for each. The member's limits on calls bound them. */
  readonly #running = new KeyMap<Set<Listener>>();
  #newer = new KeyMap<Outcome>();
  #older = new KeyMap<Outcome>();
  #newerBytes = 0;
  /** It is undefined while both generations are empty. */
  #cancelTimer: Cancel | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /**
   * Passes the outcome of a known write to `listener`, now or when the write ends. Returns a function that ends the
   * wait, or undefined if the write is unknown.
   */
  follow(id: string, listener: Listener): Cancel | undefined {
    const listeners = this.#running.get(id)?.add(listener);
    if (listeners !== undefined) return () => void listeners.delete(listener);
    const outcome = this.#newer.get(id) ?? this.#older.get(id);
    if (outcome === undefined) return undefined;
    listener(outcome);
    return () => {};
  }

  begin(id: string): void {
    this.#running.set(id, new Set());
  }

  /** Passes the outcome to the repeats that are waiting. With `isKept`, later repeats get it too. */
  end(id: string, outcome: Outcome, isKept: boolean): void {
    const listeners = this.#running.get(id) ?? [];
    this.#running.delete(id);
    if (isKept) this.#keep(id, outcome);
    for (const listener of listeners) listener(outcome);
  }

  #keep(id: string, outcome: Outcome): void {
    if (this.#cancelTimer === undefined) this.#startTimer();
    this.#newer.set(id, outcome);
    this.#newerBytes += id.length + (outcome instanceof Uint8Array ? outcome : outcome.message).length;
    if (this.#newer.size >= GENERATION_WRITES || this.#newerBytes >= GENERATION_BYTES) this.#rotate();
  }

  #rotate(): void {
    this.#older = this.#newer;
    this.#newer = new KeyMap();
    this.#newerBytes = 0;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (this.#older.size > 0) this.#startTimer();
  }

  #startTimer(): void {
    this.#cancelTimer = this.#timers.after(GENERATION_MS, () => this.#rotate());
  }
}

/**
 * Bounds the memory of a call whose client reads too slowly, or not at all. The proxy then pauses its own calls to
 * members, but each of those goes on receiving until its window is full. So once the client has lagged for a while,
 * these windows count in its budget. If it then holds too much, its call ends, and it can resume when it reads again.
 */
import type { Holding } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import type { Host } from "@quorate/client";

/** A client that is only busy catches up within this time. */
const STALL_MS = 1_000;
/** The initial window of a call to a member. */
const WINDOW_BYTES = 1024 * 1024;
/** Each frame in a window also has an object on the heap. */
const HEAP_PART = 1 / 4;

export class Stall {
  readonly #holding: Holding;
  readonly #host: Pick<Host, "after">;
  readonly #onTooMuch: () => void;
  #paused = 0;
  #counted = 0;
  #cancelTimer: Cancel | undefined;

  constructor(holding: Holding, host: Pick<Host, "after">, onTooMuch: () => void) {
    this.#holding = holding;
    this.#host = host;
    this.#onTooMuch = onTooMuch;
  }

  /** Call it when a call to a member has been paused. `count` is the number of all that are paused now. */
  paused(count: number): void {
    this.#paused = count;
    // A client that already holds too much gets no time. The timer keeps the end of the call out of the caller's stack.
    const waitMs = this.#counted === 0 && this.#holding.admits("events") ? STALL_MS : 0;
    this.#cancelTimer ??= this.#host.after(waitMs, () => {
      this.#cancelTimer = undefined;
      this.#count(this.#paused);
      if (!this.#holding.admits("events")) this.#onTooMuch();
    });
  }

  /** Call it when the client has caught up, or the call has ended. */
  end(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#count(0);
  }

  #count(windows: number): void {
    const bytes = (windows - this.#counted) * WINDOW_BYTES;
    if (bytes !== 0) this.#holding.add("events", 0, HEAP_PART * bytes, bytes);
    this.#counted = windows;
  }
}

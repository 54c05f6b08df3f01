/**
 * Bounds the memory of a call whose client reads too slowly, or not at all. The proxy then pauses its own calls to
 * members, but each of those goes on receiving until its window is full. So while the client lags, the bytes that they
 * have received count in its budget. If it holds too much, its call ends, and it can resume when it reads again.
 */
import type { Holding } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import type { Host } from "@quorate/client";

/** How often the bytes are counted during a stall. What arrives in this time can exceed the budget. */
const CHECK_MS = 200;
/** A client that is only busy catches up within this time, so no call ends earlier. */
const STALL_MS = 1_000;

export type StalledCall = {
  /** The bytes that the paused calls to members have received, and not yet delivered. */
  readonly heldBytes: () => number;
  /** Must end the call. */
  readonly onTooMuch: () => void;
};

export class Stall {
  readonly #holding: Holding;
  readonly #host: Pick<Host, "after">;
  readonly #call: StalledCall;
  #countedBytes = 0;
  /** It is set while the client lags. */
  #cancelTimer: Cancel | undefined;

  constructor(holding: Holding, host: Pick<Host, "after">, call: StalledCall) {
    this.#holding = holding;
    this.#host = host;
    this.#call = call;
  }

  /** Call it whenever a call to a member has been paused. */
  begin(): void {
    if (this.#cancelTimer === undefined) this.#scheduleCheck(CHECK_MS);
  }

  /** Call it when the client has caught up, or the call has ended. */
  end(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#count(0);
  }

  /** @param stalledMs how long the stall will have lasted at that check. */
  #scheduleCheck(stalledMs: number): void {
    this.#cancelTimer = this.#host.after(CHECK_MS, () => {
      this.#count(this.#call.heldBytes());
      if (stalledMs >= STALL_MS && !this.#holding.admits("events")) this.#call.onTooMuch();
      else this.#scheduleCheck(stalledMs + CHECK_MS);
    });
  }

  #count(bytes: number): void {
    const change = bytes - this.#countedBytes;
    // Each frame also has objects on the heap. For short events, these are as large as the frame itself.
    if (change !== 0) this.#holding.add("events", 0, change, change);
    this.#countedBytes = bytes;
  }
}

/**
 * Counts the memory of a call whose client reads too slowly, or not at all. The proxy then pauses its own calls to
 * members, but each of those goes on receiving until its window is full.
 */
import type { Cancel } from "@quorate/base";
import type { Host } from "@quorate/client";
import type { ServerCall } from "@quorate/grpc";

/** How often the bytes are counted during a stall. What arrives in this time can exceed the budget. */
const CHECK_MS = 200;

export class Stall {
  readonly #call: Pick<ServerCall, "keep">;
  readonly #host: Pick<Host, "after">;
  /** The memory of what the paused calls to members have received, and not yet delivered. */
  readonly #heldBytes: () => number;
  /** It is set while the client lags. */
  #cancelTimer: Cancel | undefined;

  constructor(call: Pick<ServerCall, "keep">, host: Pick<Host, "after">, heldBytes: () => number) {
    this.#call = call;
    this.#host = host;
    this.#heldBytes = heldBytes;
  }

  /** Call it whenever a call to a member has been paused. */
  begin(): void {
    this.#cancelTimer ??= this.#host.after(CHECK_MS, () => {
      this.#cancelTimer = undefined;
      this.#call.keep(this.#heldBytes());
      this.begin();
    });
  }

  /** Call it when the client has caught up, or the call has ended. */
  end(): void {
    if (this.#cancelTimer === undefined) return;
    this.#cancelTimer();
    this.#cancelTimer = undefined;
    this.#call.keep(0);
  }
}

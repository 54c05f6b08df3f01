/**
 * Limits the number of calls that a client has in flight. Further calls wait here, in order.
 *
 * This keeps a burst of writes from delaying probes and lease renewals in the members' queues. Also, a write that times
 * out while it waits here was never sent, so the caller knows that it had no effect.
 */
import { ClientError } from "../errors.ts";
import { DONE, type Operation, type Result } from "../task.ts";

/** The limit on a client's concurrent calls. A higher limit would not increase a member's throughput. */
export const MAX_CALLS_IN_FLIGHT = 1_000;

export const MAX_PENDING_CALLS = 100_000;

export function overloaded(): ClientError {
  return new ClientError("Overloaded", `${MAX_PENDING_CALLS} calls of this client are pending already`);
}

export class CallWindow {
  readonly #waiting = new Set<(result: Result<undefined>) => void>();
  /**
   * Yields the oldest waiting call. This iterator never reaches the end of the set, so it also sees calls that are
   * added later. Creating an iterator each time would be slow, because it would have to skip all deleted entries.
   */
  readonly #next = this.#waiting.values();
  #inFlight = 0;
  #isAdmitting = false;

  /** Counts a new call as in flight and returns true, unless the limit is reached or earlier calls are waiting. */
  tryEnter(): boolean {
    if (this.#inFlight >= MAX_CALLS_IN_FLIGHT || this.#waiting.size > 0) return false;
    this.#inFlight++;
    return true;
  }

  /** Waits until the call is admitted. Use it after `tryEnter` has returned false. */
  readonly entered: Operation<undefined> = (done) => {
    this.#waiting.add(done);
    return () => void this.#waiting.delete(done);
  };

  leave(): void {
    this.#inFlight--;
    // An admitted call may end synchronously and call `leave` again. Return then, to avoid deep recursion.
    if (this.#isAdmitting) return;
    this.#isAdmitting = true;
    while (this.#inFlight < MAX_CALLS_IN_FLIGHT && this.#waiting.size > 0) {
      const done = this.#next.next().value!;
      this.#waiting.delete(done);
      this.#inFlight++;
      done(DONE);
    }
    this.#isAdmitting = false;
  }
}

/** Represents one call that counts towards `MAX_CALLS_IN_FLIGHT`. */
export class Place {
  #window: CallWindow | undefined;

  constructor(window: CallWindow) {
    this.#window = window;
  }

  /** Stops counting the call as in flight, so that a waiting call can start. Calling this again has no effect. */
  readonly leave = (): void => {
    const window = this.#window;
    this.#window = undefined;
    window?.leave();
  };
}

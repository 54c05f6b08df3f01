/**
 * Limits the calls that a client has in flight; further ones wait in order. A burst of writes then does not bury probes
 * and lease renewals in the members' queues, and those that run out of time were never sent, so their outcome is known.
 */
import { ClientError } from "./errors.ts";
import { DONE, type Operation, type Result } from "./task.ts";

/** More concurrent calls do not make a member faster. */
export const MAX_CALLS_IN_FLIGHT = 1_000;

export const MAX_PENDING_CALLS = 100_000;

export function overloaded(): ClientError {
  return new ClientError("Overloaded", `${MAX_PENDING_CALLS} calls of this client are pending already`);
}

export class CallWindow {
  readonly #waiting = new Set<(result: Result<undefined>) => void>();
  /** Never exhausted, so it sees later waiters. A new iterator would first skip all removed ones, in linear time. */
  readonly #next = this.#waiting.values();
  #inFlight = 0;
  #isAdmitting = false;

  /** Takes a place if one is free. */
  tryEnter(): boolean {
    if (this.#inFlight >= MAX_CALLS_IN_FLIGHT || this.#waiting.size > 0) return false;
    this.#inFlight++;
    return true;
  }

  /** Waits for a place, after `tryEnter` has failed. */
  readonly entered: Operation<undefined> = (done) => {
    this.#waiting.add(done);
    return () => void this.#waiting.delete(done);
  };

  leave(): void {
    this.#inFlight--;
    // An admitted call may end at once, and must not admit the next by recursion.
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

/** The place of a call that has entered the window. */
export class Place {
  #window: CallWindow | undefined;

  constructor(window: CallWindow) {
    this.#window = window;
  }

  /** A second call has no effect. */
  readonly leave = (): void => {
    const window = this.#window;
    this.#window = undefined;
    window?.leave();
  };
}

/**
 * Makes one client's updates of the same key take turns, so that they do not conflict with each other. This only saves
 * retries, and correctness does not depend on it.
 *
 * The user's function for one update may itself await another update of the same key, which would deadlock. So if a
 * turn lasts too long, all waiting updates are allowed to run.
 */
import type { Cancel } from "@quorate/base";
import { KeyMap } from "@quorate/base";
import { MAX_PENDING_CALLS, overloaded } from "./calls/call-window.ts";
import type { Host } from "./ports.ts";
import { ignore, type Operation, type Result } from "./task.ts";

type Waiter = (result: Result<Cancel>) => void;

const MAX_TURN_MS = 1_000;

export class Turns {
  readonly #host: Host;
  /** The updates that are waiting for each key. A key has an entry only while an update of it is running. */
  readonly #waiting = new KeyMap<Set<Waiter>>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Waits for the caller's turn. The result is a function that the caller must run to end its turn. */
  take(name: string): Operation<Cancel> {
    return (done) => {
      const waiting = this.#waiting.get(name);
      if (waiting === undefined) this.#begin(name, new Set(), done);
      else if (waiting.size >= MAX_PENDING_CALLS) done({ error: overloaded() });
      else waiting.add(done);
      return waiting === undefined ? ignore : () => void waiting.delete(done);
    };
  }

  #begin(name: string, waiting: Set<Waiter>, waiter: Waiter): void {
    let isOver = false;
    const cancelTimer = this.#host.after(MAX_TURN_MS, () => {
      isOver = true;
      this.#waiting.delete(name);
      for (const done of waiting) done({ value: ignore });
    });
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      cancelTimer();
      const [next] = waiting;
      if (next === undefined) return void this.#waiting.delete(name);
      waiting.delete(next);
      this.#begin(name, waiting, next);
    };
    this.#waiting.set(name, waiting);
    waiter({ value: end });
  }
}

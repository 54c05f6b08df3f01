/**
 * Lets one client's updates of a key run one after another, so that they do not conflict. It only saves attempts, and
 * nothing depends on it. So a long turn lets all waiters go: its function may be waiting for one of them.
 */
import type { Cancel } from "@quorate/base";
import { MAX_PENDING_CALLS, overloaded } from "./call-window.ts";
import type { Host } from "./ports.ts";
import { ignore, type Operation, type Result } from "./task.ts";

type Waiter = (result: Result<Cancel>) => void;

const MAX_TURN_MS = 1_000;

export class Turns {
  readonly #host: Host;
  /** Only names whose turn is taken. */
  readonly #waiting = new Map<string, Set<Waiter>>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Waits for the turn. Its result ends the turn. */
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

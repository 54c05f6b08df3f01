/** The time that is left for a call whose steps are requests, waits and runs of the user's function. */
import { ClientError } from "./core/errors.ts";
import type { Host } from "./core/ports.ts";
import { type Operation, within } from "./core/task.ts";

export class Deadline {
  readonly #host: Host;
  readonly #timeoutMs: number | undefined;
  readonly #startedMs: number;
  readonly #missed: string;

  /**
   * @param timeoutMs undefined if there is no deadline.
   * @param missed the start of the error's message.
   */
  constructor(host: Host, timeoutMs: number | undefined, missed: string) {
    this.#missed = missed;
    this.#host = host;
    this.#timeoutMs = timeoutMs;
    this.#startedMs = timeoutMs === undefined ? 0 : host.now();
  }

  /** Returns the timeout for the next request, or undefined without a deadline. Throws if the time is up. */
  leftMs(): number | undefined {
    if (this.#timeoutMs === undefined) return undefined;
    const leftMs = Math.ceil(this.#timeoutMs - (this.#host.now() - this.#startedMs));
    if (leftMs < 1) throw this.#late();
    return leftMs;
  }

  /** Cancels an operation that has no effect on the cluster when the time is up. */
  limit<T>(operation: Operation<T>): Operation<T> {
    const leftMs = this.leftMs();
    return leftMs === undefined ? operation : within(this.#host, leftMs, operation, () => this.#late());
  }

  /** Rejects when the time is up, although the user's function goes on. */
  race<T>(work: () => T | Promise<T>): T | Promise<T> {
    const leftMs = this.leftMs();
    if (leftMs === undefined) return work();
    return new Promise((resolve, reject) => {
      const cancel = this.#host.after(leftMs, () => reject(this.#late()));
      void (async () => work())().then(resolve, reject).finally(cancel);
    });
  }

  #late(): ClientError {
    return new ClientError("Timeout", `${this.#missed} within ${this.#timeoutMs} ms`);
  }
}

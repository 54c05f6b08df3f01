/** Runs slow work once for all concurrent callers, and cancels it when the last of them has cancelled. */
import type { Cancel } from "@quorate/base";
import { KeyMap } from "@quorate/base";

type Done<T> = (result: T) => void;
type Job<T> = { readonly waiters: Set<{ readonly done: Done<T> }>; cancel: Cancel };

export class SharedWork<T> {
  readonly #jobs = new KeyMap<Job<T>>();

  /** Waits for the job of `key`, and starts it unless it is running. Returns a function that cancels the wait. */
  join(key: string, start: (done: Done<T>) => Cancel, done: Done<T>): Cancel {
    const running = this.#jobs.get(key);
    const job: Job<T> = running ?? { waiters: new Set(), cancel: () => {} };
    const waiter = { done };
    job.waiters.add(waiter);
    if (running === undefined) {
      this.#jobs.set(key, job);
      job.cancel = start((result) => this.#finish(key, job, result));
    }
    return () => {
      if (!job.waiters.delete(waiter) || job.waiters.size > 0 || this.#jobs.get(key) !== job) return;
      this.#jobs.delete(key);
      job.cancel();
    };
  }

  #finish(key: string, job: Job<T>, result: T): void {
    if (this.#jobs.get(key) === job) this.#jobs.delete(key);
    for (const { done } of job.waiters) done(result);
    job.waiters.clear();
  }
}

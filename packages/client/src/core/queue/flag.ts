/** A condition that tasks can wait for. Unlike an event, it is not missed by a task that begins to wait later. */
import { DONE, ignore, type Operation, Waiters } from "../task.ts";

export class Flag {
  readonly #waiters = new Waiters();
  #isRaised: boolean;

  constructor(isRaised = false) {
    this.#isRaised = isRaised;
  }

  get isRaised(): boolean {
    return this.#isRaised;
  }

  /** Waits until the flag is raised. It completes at once if the flag is already raised. */
  readonly raised: Operation<undefined> = (done) => {
    if (!this.#isRaised) return this.#waiters.next(done);
    done(DONE);
    return ignore;
  };

  raise(): void {
    this.#isRaised = true;
    this.#waiters.wake(DONE);
  }

  lower(): void {
    this.#isRaised = false;
  }
}

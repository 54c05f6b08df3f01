/** Simulated time. Events run one at a time, and the promise callbacks of each run before the next event. */
import type { Cancel } from "@quorate/base";

type Event = { readonly atMs: number; readonly run: () => void };

export class Clock {
  nowMs = 0;
  /** The next event is last. Events of the same time run in the order in which they were added. */
  readonly #events: Event[] = [];
  #realWork: Promise<unknown> | undefined;

  at(atMs: number, run: () => void): void {
    const events = this.#events;
    let place = events.length;
    for (; place > 0 && events[place - 1]!.atMs <= atMs; place--) events[place] = events[place - 1]!;
    events[place] = { atMs, run };
  }

  sleep(ms: number): Promise<void> {
    return new Promise((wake) => this.at(this.nowMs + ms, wake));
  }

  /** Resolves with true once the condition holds, or with false after `ms`. */
  async within(ms: number, condition: () => boolean): Promise<boolean> {
    const endMs = this.nowMs + ms;
    while (!condition()) {
      if (this.nowMs >= endMs) return false;
      await this.sleep(50);
    }
    return true;
  }

  /** Stops the simulated time while some work takes real time. */
  outside<T>(work: Promise<T>): Promise<T> {
    this.#realWork = work;
    return work;
  }

  /** Runs events until `isDone` returns true. */
  run(isDone: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const settled = Promise.resolve();
      // A tick that is requested by a promise callback runs after all such callbacks, and costs less than a turn.
      const next = (): void => process.nextTick(step);
      const step = (): void => {
        if (isDone()) return resolve();
        if (this.#realWork !== undefined) {
          this.#realWork.then(next, reject);
          this.#realWork = undefined;
          return;
        }
        const event = this.#events.pop();
        if (event === undefined) return reject(new Error("the schedule waits for something that cannot happen"));
        this.nowMs = Math.max(this.nowMs, event.atMs);
        try {
          event.run();
          void settled.then(next);
        } catch (error) {
          reject(error);
        }
      };
      void settled.then(next);
    });
  }
}

/** The event loop of one process. Its events wait while it is busy or paused, and are dropped once it has exited. */
export class EventLoop {
  isAlive = true;
  readonly #clock: Clock;
  readonly #overdue: (() => void)[] = [];
  #busyUntilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly now = (): number => Math.max(this.#clock.nowMs, this.#busyUntilMs);

  readonly nextTurn = (wake: () => void): void => this.#clock.at(this.now(), () => this.post(wake));

  readonly after = (ms: number, wake: () => void): Cancel => {
    let isCancelled = false;
    this.#clock.at(this.now() + ms, () => this.post(() => isCancelled || wake()));
    return () => {
      isCancelled = true;
    };
  };

  readonly every = (ms: number, wake: () => void): Cancel => {
    const repeat = (): void => {
      cancel = this.after(ms, repeat);
      wake();
    };
    let cancel = this.after(ms, repeat);
    return () => cancel();
  };

  sleep(ms: number): Promise<void> {
    return new Promise((wake) => void this.after(ms, wake));
  }

  block(ms: number): void {
    this.#busyUntilMs = this.now() + ms;
  }

  /** Runs `work` now, or as soon as this process can. */
  post(work: () => void): void {
    if (this.#overdue.push(work) === 1) this.#runOverdue();
  }

  #runOverdue(): void {
    if (!this.isAlive) return;
    if (this.#busyUntilMs <= this.#clock.nowMs) {
      this.#overdue[0]?.();
      this.#overdue.shift();
    }
    if (this.#overdue.length > 0) this.#clock.at(this.now(), () => this.#runOverdue());
  }
}

/** Keeps one client's consumers: one for each queue and set of options, for as long as it is in use. */
import type { Cancel } from "@quorate/base";
import type { Operation, Task } from "../task.ts";
import type { Claim } from "./claim.ts";
import { Consumer, type ConsumerPlan } from "./consumer.ts";
import { Flag } from "./flag.ts";
import type { JobQueue } from "./job-queue.ts";

/** Registers a task that must run when the client is closed, and returns a function that removes it. */
type OnOpen = (close: () => Task<void>) => Cancel;

export class Consumers {
  /**
   * Raised while this client's workers may start a "suspect", which is a job whose last attempts ended without a
   * result. A suspect may have crashed its process, or another job in the same process may have caused the crashes. To
   * find the culprit, only one suspect runs at a time. The flag is lowered when the claim on a suspect is requested,
   * and raised when the attempt ends.
   */
  readonly noSuspect: Flag = new Flag(true);
  readonly #open = new Map<string, Consumer>();
  readonly #onOpen: OnOpen;

  constructor(onOpen: OnOpen) {
    this.#onOpen = onOpen;
  }

  /** Waits for the oldest free job of `queue`, and claims it with a lease of `ttl` seconds. */
  take(queue: JobQueue, ttl: number, isBrief = false): Operation<Claim> {
    return (done) => this.of(queue, { ttl, serves: "take" }).take(isBrief)(done);
  }

  /**
   * Returns the consumer for a queue and a set of options, and creates it if necessary. The caller must call `take` on
   * it at once, because a consumer that was never started is never cleaned up.
   */
  of(queue: JobQueue, plan: ConsumerPlan): Consumer {
    const name = `${plan.serves} ${plan.ttl} ${plan.sharedLease === true} ${queue.layout.prefix}`;
    return this.#open.get(name) ?? this.#create(queue, plan, name);
  }

  #create(queue: JobQueue, plan: ConsumerPlan, name: string): Consumer {
    const consumer: Consumer = new Consumer(queue, plan, this.noSuspect, () => {
      if (this.#open.get(name) === consumer) this.#open.delete(name);
      forget();
    });
    const forget = this.#onOpen(() => consumer.close());
    this.#open.set(name, consumer);
    return consumer;
  }
}

/** The consumers of one client. There is one for each queue and kind of lease, for as long as it is in use. */
import type { Cancel } from "@quorate/base";
import type { Operation, Task } from "../task.ts";
import type { Claim } from "./claim.ts";
import { Consumer } from "./consumer.ts";
import type { JobQueue } from "./job-queue.ts";
import type { LeasePlan } from "./leases.ts";

/** Registers a task that must run when the client is closed, and returns a function that removes it. */
type OnOpen = (close: () => Task<void>) => Cancel;

export class Consumers {
  readonly #open = new Map<string, Consumer>();
  readonly #onOpen: OnOpen;

  constructor(onOpen: OnOpen) {
    this.#onOpen = onOpen;
  }

  /** See `Consumer.take`. */
  take(queue: JobQueue, ttl: number, isBrief = false): Operation<Claim> {
    return (done) => this.of(queue, { ttl }).take(isBrief)(done);
  }

  /** The caller must take a job from it at once, because a consumer that has never started does not end. */
  of(queue: JobQueue, plan: LeasePlan): Consumer {
    const name = `${plan.ttl} ${plan.sharedLease === true} ${queue.layout.prefix}`;
    return this.#open.get(name) ?? this.#create(queue, plan, name);
  }

  #create(queue: JobQueue, plan: LeasePlan, name: string): Consumer {
    const consumer: Consumer = new Consumer(queue, plan, () => {
      if (this.#open.get(name) === consumer) this.#open.delete(name);
      forget();
    });
    const forget = this.#onOpen(() => consumer.close());
    this.#open.set(name, consumer);
    return consumer;
  }
}

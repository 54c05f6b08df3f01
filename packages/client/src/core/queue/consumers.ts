/** The consumers of one client. There is one for each queue and plan, for as long as it is in use. */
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
   * A job that kills its process also ends the attempts of the jobs beside it, and nobody knows which one is at fault.
   * So a client's workers run one suspect at a time. This is lowered from the request for its claim to its result.
   */
  readonly noSuspect: Flag = new Flag(true);
  readonly #open = new Map<string, Consumer>();
  readonly #onOpen: OnOpen;

  constructor(onOpen: OnOpen) {
    this.#onOpen = onOpen;
  }

  /** See `Consumer.take`. */
  take(queue: JobQueue, ttl: number, isBrief = false): Operation<Claim> {
    return (done) => this.of(queue, { ttl, serves: "take" }).take(isBrief)(done);
  }

  /** The caller must take a job from it at once, because a consumer that has never started does not end. */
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

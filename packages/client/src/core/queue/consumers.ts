/** The consumers of one client. There is one for each queue and TTL, for as long as it is in use. */
import type { Cancel } from "@quorate/base";
import type { Operation, Task } from "../task.ts";
import type { Claim } from "./claim.ts";
import { Consumer } from "./consumer.ts";
import type { JobQueue } from "./job-queue.ts";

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
    return (done) => (this.#open.get(nameOf(queue, ttl)) ?? this.#create(queue, ttl)).take(isBrief)(done);
  }

  /** See `Consumer.tidy`. */
  *tidy(queue: JobQueue, ttl: number): Task<void> {
    const consumer = this.#open.get(nameOf(queue, ttl));
    if (consumer !== undefined) yield* consumer.tidy();
  }

  #create(queue: JobQueue, ttl: number): Consumer {
    const name = nameOf(queue, ttl);
    const consumer: Consumer = new Consumer(queue, ttl, () => {
      if (this.#open.get(name) === consumer) this.#open.delete(name);
      forget();
    });
    const forget = this.#onOpen(() => consumer.close());
    this.#open.set(name, consumer);
    return consumer;
  }
}

function nameOf(queue: JobQueue, ttl: number): string {
  return `${ttl} ${queue.layout.prefix}`;
}

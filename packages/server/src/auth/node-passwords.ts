/**
 * Hashes passwords with bcrypt, as etcd does. One hash takes about a tenth of a second, so the work runs in Node's
 * thread pool. Jobs start in order of arrival, and only a few run at a time. That leaves threads free for disk I/O, and
 * a core free for the event loop.
 */
import { availableParallelism } from "node:os";
import type { Passwords } from "@quorate/api";
import { bytesFromLatin1, type Cancel, latin1FromBytes, messageOf } from "@quorate/base";

type Bcrypt = typeof import("@node-rs/bcrypt");
type Job = () => Promise<void>;

/** At most half of the four threads that Node's pool has by default. */
const MAX_RUNNING = availableParallelism() > 2 ? 2 : 1;

// The jobs that wait for Node's thread pool. All members in a process share that pool, so they share this queue.
const waiting = new Set<Job>();
let running = 0;

function runWaiting(): void {
  for (const job of waiting) {
    if (running >= MAX_RUNNING) return;
    waiting.delete(job);
    running++;
    void job().finally(() => {
      running--;
      runWaiting();
    });
  }
}

export class NodePasswords implements Passwords {
  readonly #cost: number;
  /** The bcrypt module is loaded on first use, because most clusters have no passwords. */
  #bcrypt: Promise<Bcrypt> | undefined = undefined;
  /** The jobs whose results are still wanted. */
  readonly #wanted = new Set<Job>();

  /** @param cost the bcrypt cost of new hashes. Each increment doubles the time. */
  constructor(cost: number) {
    this.#cost = cost;
  }

  hash(password: string, done: (hash: Uint8Array | Error) => void): Cancel {
    return this.#enqueue(async (bcrypt) => {
      const hash = await bcrypt.hash(password, this.#cost);
      // Use the version prefix that etcd writes. `$2a$` and `$2y$` denote the same algorithm.
      return bytesFromLatin1(hash.replace(/^\$2y\$/, "$2a$"));
    }, done);
  }

  /** For an unknown user `hash` is undefined. The check then fails just as slowly, so timing does not reveal users. */
  verify(password: string, hash: Uint8Array | undefined, done: (isRight: boolean | Error) => void): Cancel {
    return this.#enqueue(async (bcrypt) => {
      if (hash !== undefined) return bcrypt.verify(password, latin1FromBytes(hash));
      await bcrypt.hash(password, this.#cost);
      return false;
    }, done);
  }

  /** Drops all jobs without calling back. Their calls already ended when the member closed its ports. */
  close(): Promise<void> {
    for (const job of this.#wanted) waiting.delete(job);
    this.#wanted.clear();
    return Promise.resolve();
  }

  #enqueue<T>(work: (bcrypt: Bcrypt) => Promise<T>, done: (result: T | Error) => void): Cancel {
    const job: Job = async () => {
      this.#bcrypt ??= import("@node-rs/bcrypt");
      const result = await this.#bcrypt.then(work).catch((error: unknown) => new Error(messageOf(error)));
      if (this.#wanted.delete(job)) done(result);
    };
    this.#wanted.add(job);
    waiting.add(job);
    runWaiting();
    return () => {
      this.#wanted.delete(job);
      waiting.delete(job);
    };
  }
}

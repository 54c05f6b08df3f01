/**
 * The gzip jobs of one connection. Only a few of them are in the queue that all connections share, so another client
 * waits for these few. The job of a call that has ended is dropped with its bytes.
 */
import type { Status } from "./status.ts";

/** Compresses and decompresses on another thread (node-gzip.ts). `done` is always called asynchronously. */
export interface Gzip {
  /** Inflates at most `maxBytes` bytes. `done` receives the result, or the status with which the call must fail. */
  inflate(bytes: Uint8Array, maxBytes: number, done: (result: Uint8Array | Status) => void): void;
  deflate(bytes: Uint8Array, done: (compressed: Uint8Array) => void): void;
}

/** Drops a job, and returns true, unless it has begun. */
export type DropJob = () => boolean;

const MAX_BEGUN = 2;

export class GzipQueue {
  readonly #gzip: Gzip;
  /** The open calls bound this set, because each has at most one job in each direction. */
  #waiting: Set<() => void> | undefined;
  #begun = 0;

  constructor(gzip: Gzip) {
    this.#gzip = gzip;
  }

  inflate(bytes: Uint8Array, maxBytes: number, done: (result: Uint8Array | Status) => void): DropJob {
    return this.#add(() => this.#gzip.inflate(bytes, maxBytes, this.#ending(done)));
  }

  deflate(bytes: Uint8Array, done: (compressed: Uint8Array) => void): DropJob {
    return this.#add(() => this.#gzip.deflate(bytes, this.#ending(done)));
  }

  #add(begin: () => void): DropJob {
    this.#waiting ??= new Set();
    const waiting = this.#waiting.add(begin);
    this.#beginNext();
    return () => waiting.delete(begin);
  }

  #ending<T>(done: (result: T) => void): (result: T) => void {
    return (result) => {
      this.#begun--;
      this.#beginNext();
      done(result);
    };
  }

  #beginNext(): void {
    const [begin] = this.#waiting ?? [];
    if (begin === undefined || this.#begun === MAX_BEGUN) return;
    this.#waiting?.delete(begin);
    this.#begun++;
    begin();
  }
}

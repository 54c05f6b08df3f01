/**
 * Installs received snapshots one at a time, in order. The queue is needed because a newer snapshot can arrive while
 * the previous snapshot is still being opened.
 */
import type { SnapshotMetadata } from "@quorate/proto";
import type { Backends, Opened } from "./ports.ts";

export class Installs<B> {
  readonly #backends: Pick<Backends<B, never>, "open">;
  readonly #swap: (opened: Opened<B>, snapshot: SnapshotMetadata) => void;
  readonly #waiting: SnapshotMetadata[] = [];
  #isOpening = false;
  #whenDone: (() => void)[] = [];

  /** @param swap replaces the current state with the opened one, synchronously. */
  constructor(
    backends: Pick<Backends<B, never>, "open">,
    swap: (opened: Opened<B>, snapshot: SnapshotMetadata) => void,
  ) {
    this.#backends = backends;
    this.#swap = swap;
  }

  add(snapshot: SnapshotMetadata): void {
    this.#waiting.push(snapshot);
    this.#next();
  }

  /** Starts no more installs, and calls `done` when none is in progress. */
  stop(done: () => void): void {
    this.#waiting.length = 0;
    if (this.#isOpening) this.#whenDone.push(done);
    else done();
  }

  /** Gives up on the running install after a fatal error, so that `stop` does not wait for it. */
  fail(): void {
    this.#isOpening = false;
    for (const done of this.#whenDone.splice(0)) done();
  }

  #next(): void {
    if (this.#isOpening) return;
    const snapshot = this.#waiting.shift();
    if (snapshot === undefined) return;
    this.#isOpening = true;
    this.#backends.open(snapshot, (opened) => {
      this.#swap(opened, snapshot);
      this.#isOpening = false;
      for (const done of this.#whenDone.splice(0)) done();
      this.#next();
    });
  }
}

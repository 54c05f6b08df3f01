/** Holds a started commit back from the writer, while a job opens the file or a defragmentation replaces it. */
import type { Chunk } from "./change-log.ts";

export class CommitGate {
  readonly #send: (chunks: Chunk[]) => void;
  /** The number of callers that have paused commits. No commit is sent to the writer until it is 0. */
  #holds = 0;
  /** The changes of a commit that was started while commits are paused. */
  #heldBack: Chunk[] | undefined;

  constructor(send: (chunks: Chunk[]) => void) {
    this.#send = send;
  }

  get hasHeldCommit(): boolean {
    return this.#heldBack !== undefined;
  }

  commit(chunks: Chunk[]): void {
    if (this.#holds > 0) this.#heldBack = chunks;
    else this.#send(chunks);
  }

  hold(): void {
    this.#holds++;
  }

  release(): void {
    this.#holds--;
    if (this.#holds === 0) this.flush();
  }

  /** Sends the held commit, even if commits are paused. */
  flush(): void {
    const chunks = this.#heldBack;
    this.#heldBack = undefined;
    if (chunks !== undefined) this.#send(chunks);
  }
}

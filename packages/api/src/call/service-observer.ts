/** What services report of their work, for metrics. It has the clock, decides nothing, and must not throw. */

export interface ServiceObserver {
  /** A read of one key begins; `keyRead` follows at once. */
  readingKey(): void;
  keyRead(hasSucceeded: boolean): void;
  /** Any other read has ended, after one slice or many. */
  read(kind: "range" | "txn", hasSucceeded: boolean, milliseconds: number): void;
  hashedKv(milliseconds: number): void;
  /** Watch responses are handed to their calls between these two. They may nest. */
  watchSendStarted(): void;
  watchSendEnded(): void;
  /** @param events 0 for a response that has none, such as `created`. */
  watchSent(events: number): void;
  /** A stream's periodic progress notifications were sent. */
  watchProgressed(milliseconds: number): void;
}

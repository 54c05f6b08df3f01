/**
 * Receives the services' events for metrics. The observer reads the clock itself, decides nothing, and must not throw.
 */

export interface ServiceObserver {
  /** A read of one key begins; `keyRead` follows at once. */
  readingKey(): void;
  keyRead(hasSucceeded: boolean): void;
  /** Called when a read that did not take the single-key fast path has ended. */
  read(kind: "range" | "txn", hasSucceeded: boolean, milliseconds: number): void;
  hashedKv(milliseconds: number): void;
  /** These two methods bracket the sending of watch responses. The pairs may nest. */
  watchSendStarted(): void;
  watchSendEnded(): void;
  /** @param events the number of events in the response: 0 for a control response such as `created`. */
  watchSent(events: number): void;
  /** A stream's periodic progress notifications were sent. */
  watchProgressed(milliseconds: number): void;
}

/**
 * The port through which a transport counts what a connection makes the process hold. `api/src/client-memory`
 * implements it, and has the rules.
 */

/** The message for a call that was refused before it had any effect. Clients may repeat such a call. */
export const HOLDS_TOO_MUCH =
  "quorate: this client holds too much memory here: close the watches, streams and connections that it does not need";
/**
 * The message for a call that was ended while it was stalled. The call may have had its effect. It needs a message of
 * its own, because released clients take `HOLDS_TOO_MUCH` to mean that a write was not applied.
 */
export const RESPONSE_DROPPED =
  "quorate: the response was dropped, because the client did not read it while memory was short";

export interface ConnectionBudget {
  /** False if no limit of memory is set, so that everything is admitted and nothing is dropped. */
  readonly isBounded: boolean;
  /** Adds the memory of calls, header fields and requests, or removes it if the numbers are negative. */
  addOpen(heapBytes: number, otherBytes: number): void;
  /** Whether the connection may begin another call, or send more of a request. */
  admitsMore(): boolean;
  /** Whether the connection may get a further response that takes this much memory. */
  admitsResponse(byteLength: number): boolean;
  /** Calls `wake` once, when `admitsResponse` may have become true. It replaces an earlier call. */
  onceAdmitted(byteLength: number, wake: () => void): void;
  /**
   * Begins to count the unread responses of one call.
   * @param drop must end the call and free its responses. The backlog has then been released.
   */
  openBacklog(drop: () => void): Backlog;
  /** Closes the connection, and discards what the kernel has not sent. */
  close(): void;
}

/** What a call does with its responses. It is "working" if none of their bytes wait for the client. */
export type BacklogState = "working" | "waiting" | "progressed";

export interface Backlog {
  /** Sets the memory that the call's responses take, including those that are being built. */
  update(bytes: number, state: BacklogState): void;
  /** Afterwards, `update` does nothing. */
  release(): void;
}

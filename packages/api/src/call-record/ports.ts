/**
 * The interfaces of the load counters, the limits and the audit log. Each receives a `CallRecord`, the record of one
 * request. No method may throw.
 */
import type { Cancel } from "@quorate/base";
import type { KeyRange } from "@quorate/mvcc";
import type { Status } from "../call/statuses.ts";
import type { CallRecord } from "./account.ts";

export interface LoadMeter {
  /** Returns how many requests the next small request represents in the sample, or 0 if it is not counted. */
  sample(): number;
  /** Like `sample`, but for a transaction with many small operations. */
  sampleBatch(): number;
  /**
   * Counts a response that was sent.
   * @param watched the watch's key range, if the response holds watch events.
   */
  sent(account: CallRecord, bytes: number, watched: KeyRange | undefined): void;
  /** Called when a call has ended, or when a request of a stream was accepted or refused. */
  ended(account: CallRecord, status: Status): void;
}

/** The points during a request's admission at which limits are checked. Their order is in gates/request-gates.ts. */
export type LimitStage = "general" | "specific" | "quota" | "denied";

export type Delay = {
  readonly kind: "delayed";
  /** Removes the request from its queue. */
  readonly cancel: Cancel;
  /** Called when the delay is over, in a later turn of the event loop. The caller of `admit` sets it. */
  onResume: ((refusal: Status | undefined) => void) | undefined;
};

export type Admission = { readonly kind: "now" } | { readonly kind: "refused"; readonly status: Status } | Delay;

export const ADMITTED: Admission = { kind: "now" };

export interface Limiter {
  admit(stage: LimitStage, account: CallRecord): Admission;
  /**
   * Counts a response against the rate limits. Returns the milliseconds for which a stream should wait before its next
   * one.
   * @param message the encoded response of a stream, or only its events if `watched` is set.
   */
  sent(account: CallRecord, bytes: number, watched: KeyRange | undefined, message?: Uint8Array): number;
  /** Called when a call has ended, or when a request of a stream was accepted or refused. */
  ended(account: CallRecord, status: Status): void;
  /** Called at shutdown. Refuses the delayed requests, and stops delaying new requests. */
  stop?(): void;
}

export interface Auditor {
  /** Returns the status with which the request must be refused, or undefined if it may be served. */
  refusal(account: CallRecord): Status | undefined;
  /** Called once for each request. Returns true if the response must wait for `whenWritten`. */
  record(account: CallRecord, status: Status): boolean;
  /**
   * Calls `release` when all records so far are written, or when the log stops waiting for them. If `release` receives
   * a failure, the client gets that failure instead of the response.
   */
  whenWritten(account: CallRecord, release: (failure: Status | undefined) => void): void;
}

/** The features that read each request's `CallRecord`. A field is undefined if its feature is disabled. */
export type AccountUsers = {
  readonly load?: LoadMeter | undefined;
  readonly limiter?: Limiter | undefined;
  readonly auditor?: Auditor | undefined;
};

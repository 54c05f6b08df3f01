/** What uses the accounts of requests: the load counters, the limits and the audit log. None of them may throw. */
import type { Cancel } from "@quorate/base";
import type { KeyRange } from "@quorate/mvcc";
import type { Status } from "../call/statuses.ts";
import type { Account } from "./account.ts";

export interface LoadMeter {
  /** The weight of the next small request: the number that it stands for, or 0 if it is not counted. */
  sample(): number;
  /** The same for a transaction with many small operations. */
  sampleBatch(): number;
  /** A response was sent. @param watched the keys of the watch whose events it holds. */
  sent(account: Account, bytes: number, watched: KeyRange | undefined): void;
  /** A call has ended, or a request of a stream was accepted or refused. */
  ended(account: Account, status: Status): void;
}

/** The points at which the gates consult the limits. Their order is in gates/request-gates.ts. */
export type LimitStage = "general" | "specific" | "quota" | "denied";

export type Delay = {
  readonly kind: "delayed";
  /** Removes the request from its queue. */
  readonly cancel: Cancel;
  /** The caller of `admit` sets this callback, which is called in a later turn. */
  onResume: ((refusal: Status | undefined) => void) | undefined;
};

export type Admission = { readonly kind: "now" } | { readonly kind: "refused"; readonly status: Status } | Delay;

export const ADMITTED: Admission = { kind: "now" };

export interface Limiter {
  admit(stage: LimitStage, account: Account): Admission;
  /**
   * Charges a response. Returns the milliseconds for which a stream should wait before its next one.
   * @param message the encoded response of a stream, or only its events if `watched` is set.
   */
  sent(account: Account, bytes: number, watched: KeyRange | undefined, message?: Uint8Array): number;
  /** As `LoadMeter.ended`. */
  ended(account: Account, status: Status): void;
  /** The member stops: refuses the delayed requests, and delays no more. */
  stop?(): void;
}

export interface Auditor {
  /** Why a request must not be served; undefined if it may. */
  refusal(account: Account): Status | undefined;
  /** Called once for each request. Returns true if the response must wait for `whenWritten`. */
  record(account: Account, status: Status): boolean;
  /** Calls back when the records so far are written, or are no longer waited for. A failure replaces the response. */
  whenWritten(account: Account, release: (failure: Status | undefined) => void): void;
}

/** Each is undefined if it is not enabled. */
export type AccountUsers = {
  readonly load?: LoadMeter | undefined;
  readonly limiter?: Limiter | undefined;
  readonly auditor?: Auditor | undefined;
};

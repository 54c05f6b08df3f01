/** What uses the accounts of requests: the load counters, the limits and the audit log. None of them may throw. */
import type { Cancel } from "@quorate/base";
import type { KeyRange } from "@quorate/mvcc";
import type { Status } from "../call/statuses.ts";
import type { Account } from "./account.ts";

export interface LoadMeter {
  /** The weight of the next small request: the number that it stands for, or 0 if it is not counted. */
  sample(): number;
  /** A response was sent. @param watched the keys of the watch whose events it holds. */
  sent(account: Account, bytes: number, watched: KeyRange | undefined): void;
  /** A call has ended, or a request of a stream was accepted or refused. */
  ended(account: Account, status: Status): void;
}

export type Admission =
  | { readonly kind: "now" }
  | { readonly kind: "refused"; readonly status: Status }
  /** `cancel` removes it from the queue. */
  | { readonly kind: "delayed"; readonly cancel: Cancel };

export interface Limiter {
  /** @param resume is called later, and only for a delayed request. */
  admit(account: Account, resume: (refusal: Status | undefined) => void): Admission;
  /** Charges a response. Returns the milliseconds for which a stream should wait before its next one. */
  sent(account: Account, bytes: number, watched: KeyRange | undefined): number;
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
  whenWritten(release: (failure: Status | undefined) => void): void;
}

/** Each is undefined if it is not enabled. */
export type AccountUsers = {
  readonly load?: LoadMeter | undefined;
  readonly limiter?: Limiter | undefined;
  readonly auditor?: Auditor | undefined;
};

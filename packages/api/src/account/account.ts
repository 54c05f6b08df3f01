/**
 * An `Account` is the record of one request (not a user account): who sent it, what it does, and its result. The audit
 * log, the limits and the load counters read it. It is created before the admission checks, and filled in as the call
 * runs. A small request has no `Account` unless it is sampled, or the audit log or limits are enabled.
 */
import type { OpOutcome, RevokedKeys } from "@quorate/machine";
import type { Action, Details, KeyOp } from "./action.ts";

/** Where a call came from. `peer` means that another member forwarded it, and `member` that this member made it. */
export type Origin = {
  readonly front: "grpc" | "json" | "rest" | "peer" | "member";
  /** An IP address; empty for a Unix socket, and then the port is 0. */
  readonly address: string;
  readonly port: number;
};

const UNKNOWN_ORIGIN: Origin = { front: "grpc", address: "", port: 0 };

export class Account {
  /** Such as "KV.Put". */
  readonly method: string;
  readonly origin: Origin;
  /** The authenticated user; with auth disabled the certificate's common name. Empty if there is neither. */
  user = "";
  action: Action;
  /** How many requests this request represents in the load counters, or 0 if it was not sampled. */
  readonly weight: number;
  readonly startedMs: number;
  /** Whether the request has passed all admission checks. Until then it has had no effect. */
  isAdmitted = false;
  /** The store's revision in the response; 0 without one. */
  revision = 0;
  /** The result of a KV request, with the branches that ran. */
  outcome: OpOutcome | undefined = undefined;
  /** True once a Lock or Election call has written its key. Such calls have no `outcome`. */
  hasPutKey = false;
  /** The number of keys that the request's reads have visited on this member so far. */
  rowsScanned = 0;
  /** The response bytes that are not part of `outcome`. The load counters update this field. */
  bytesSent = 0;
  /** The keys that the revocation of a lease deleted. */
  revoked: RevokedKeys | undefined = undefined;

  constructor(method: string, origin: Origin | undefined, action: Action, weight: number, startedMs: number) {
    this.method = method;
    this.origin = origin ?? UNKNOWN_ORIGIN;
    this.action = action;
    this.weight = weight;
    this.startedMs = startedMs;
  }

  settle(outcome: OpOutcome): void {
    this.revision = outcome.revision;
    this.outcome = outcome;
  }

  /** Adds what only the service knows, such as a generated ID or the key of a lock. */
  note(details: Details, op: KeyOp | undefined = this.action.op): void {
    this.action = { ...this.action, op, details: { ...this.action.details, ...details } };
  }
}

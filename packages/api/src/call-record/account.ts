/**
 * A `CallRecord` holds one request's sender, action and result. It is created before the admission checks, and is
 * filled in as the call runs.
 *
 * The audit log, the limits and the load counters read these records. The load counters only sample small requests. So
 * if the audit log and the limits are disabled, a small request outside the sample gets no record.
 */
import type { OpOutcome, RevokedKeys } from "@quorate/machine";
import type { Action, Details, KeyOp } from "./action.ts";

/**
 * The source of a call. `front` is "peer" if another member forwarded the call, and "member" if this member made the
 * call itself.
 */
export type Origin = {
  readonly front: "grpc" | "json" | "rest" | "peer" | "member";
  /** An IP address; empty for a Unix socket, and then the port is 0. */
  readonly address: string;
  readonly port: number;
};

const UNKNOWN_ORIGIN: Origin = { front: "grpc", address: "", port: 0 };

export class CallRecord {
  /** Such as "KV.Put". */
  readonly method: string;
  readonly origin: Origin;
  /**
   * The name of the authenticated user. While auth is disabled, this is the common name of the client's certificate. It
   * is empty if the caller has no such name.
   */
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
  /** The keys at which the rate limits begin or stop to charge for rows. */
  keyBounds: readonly string[] | undefined = undefined;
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

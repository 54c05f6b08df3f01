/**
 * The account of one request: who sent it, what it does, and how it went. The gates open it and the call fills it in.
 * A small request has none, unless it is sampled, or the audit log or limits are enabled.
 */
import type { OpOutcome, RevokedKeys } from "@quorate/machine";
import type { Action, Details, KeyOp } from "./action.ts";

/** Where a call came from. `peer` is another member, which passes on an action. `member` is this one, on its own. */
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
  /** The number of requests that it stands for in the load counters; 0 if it is not in the sample. */
  readonly weight: number;
  readonly startedMs: number;
  /** It has passed the gates. Until then it has had no effect. */
  isAdmitted = false;
  /** The store's revision in the response; 0 without one. */
  revision = 0;
  /** The result of a KV request, with the branches that ran. */
  outcome: OpOutcome | undefined = undefined;
  /** A lock or an election has written its key. Such calls have no `outcome`. */
  hasPutKey = false;
  /** The keys that its reads on this member have visited so far. */
  rowsScanned = 0;
  /** The bytes of its responses that are not in `outcome`. The load counters keep it. */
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

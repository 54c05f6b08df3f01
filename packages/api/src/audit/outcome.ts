/**
 * Classifies how a request ended. It goes by the error message, because the Lock and Election services report most
 * errors with the gRPC code Unknown.
 */
import { StatusCode } from "@quorate/base";
import { type ServiceErrorCode, type Status, statusOf } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";

/**
 * `denied` means that auth rejected the request. `refused` means that a limit, an alarm, or a lack of space, memory or
 * an audit log stopped it. `failed` is any other error, and `cancelled` means that the client left.
 * Requests with these four outcomes had no effect. An `unknown` request may or may not have taken effect.
 */
export const AUDIT_OUTCOMES = ["ok", "denied", "refused", "failed", "cancelled", "unknown"] as const;
export type AuditOutcome = (typeof AUDIT_OUTCOMES)[number];

/** The error for a change that is refused, without being executed, because a strict audit log cannot be written. */
export const AUDIT_REFUSAL: Status = {
  code: StatusCode.Unavailable,
  message: "quorate: the audit log cannot be written, so this member refuses changes (--audit-strict)",
};

/**
 * The error in strict mode when a request has succeeded but its record could not be written. The code is Internal,
 * because no client retries a request after that code.
 */
export const AUDIT_FAILURE: Status = {
  code: StatusCode.Internal,
  message: "quorate: the request was executed, but its audit record could not be written (--audit-strict)",
};

const DENIED = messagesOf([
  "PermissionDenied",
  "AuthFailed",
  "InvalidAuthToken",
  "UserEmpty",
  "AuthOldRevision",
  "NoPasswordUser",
]);

const REFUSED = messagesOf([
  "NoSpace",
  "NoMemory",
  "TooManyRequests",
  "TooManyLeases",
  "RequestTooLarge",
  "Corrupt",
  "DashboardOff",
  "DashboardReadOnly",
]);

/**
 * After these errors a proposal may still take effect. The last two are among them because a proposal is applied
 * before it gets those errors.
 */
const UNDECIDED = messagesOf([
  "Timeout",
  "TimeoutDueToLeaderFail",
  "TimeoutDueToConnectionLost",
  "TimeoutLeaderTransfer",
  "GrantUnfinished",
  "LeaderChanged",
  "NoLeader",
  "Stopped",
  "NoSpace",
  "ResponseTooLarge",
]);

export function outcomeOf(account: CallRecord, { code, message }: Status): AuditOutcome {
  if (code === StatusCode.OK) return "ok";
  const isCancelled = code === StatusCode.Canceled || code === StatusCode.DeadlineExceeded;
  if (account.isAdmitted && isChange(account) && (isCancelled || UNDECIDED.has(message))) return "unknown";
  if (isCancelled) return "cancelled";
  if (DENIED.has(message)) return "denied";
  const isRefused = code === StatusCode.ResourceExhausted || REFUSED.has(message) || message === AUDIT_REFUSAL.message;
  return isRefused ? "refused" : "failed";
}

export function isChange({ action }: CallRecord): boolean {
  return action.kind === "write" || action.kind === "admin";
}

function messagesOf(codes: readonly ServiceErrorCode[]): ReadonlySet<string> {
  return new Set(codes.map((code) => statusOf(code).message));
}

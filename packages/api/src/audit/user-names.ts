/** Keeps unknown user names out of the audit log, because people type passwords where a name belongs. */
import type { CallRecord } from "../call-record/account.ts";
import type { AuditOutcome } from "./outcome.ts";

const HIDDEN = "***";

/** Masks the user name in a request's arguments, unless that user exists. */
export function hideUnknownName(account: CallRecord, outcome: AuditOutcome, isUser: (name: string) => boolean): void {
  const { kind, details } = account.action;
  const name = details?.["name"];
  if (typeof name !== "string" || name === "") return;
  // If an administrative call succeeded, its user existed, even if the call has just deleted that user.
  if ((kind === "admin" && outcome === "ok") || isUser(name)) return;
  const colon = name.indexOf(":");
  const startsWithUser = colon > 0 && isUser(name.slice(0, colon));
  account.note({ name: startsWithUser ? name.slice(0, colon + 1) + HIDDEN : HIDDEN });
}

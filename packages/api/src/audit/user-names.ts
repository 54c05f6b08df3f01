/** Keeps names that are no users out of the audit log, since people put passwords where a name belongs. */
import type { Account } from "../account/account.ts";
import type { AuditOutcome } from "./outcome.ts";

const HIDDEN = "***";

/** Replaces the user name among a request's arguments, unless there is such a user. */
export function hideUnknownName(account: Account, outcome: AuditOutcome, isUser: (name: string) => boolean): void {
  const { kind, details } = account.action;
  const name = details?.["name"];
  if (typeof name !== "string" || name === "") return;
  // An administrative call succeeds only for a user, whom it may have deleted.
  if ((kind === "admin" && outcome === "ok") || isUser(name)) return;
  const colon = name.indexOf(":");
  const startsWithUser = colon > 0 && isUser(name.slice(0, colon));
  account.note({ name: startsWithUser ? name.slice(0, colon + 1) + HIDDEN : HIDDEN });
}

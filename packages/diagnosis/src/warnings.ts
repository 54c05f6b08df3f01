/** Chooses the warnings that `status` and the dashboard show. They are evidence, and take no part in `diagnose`. */
import type { MemberWarnings, RecentWarning } from "@quorate/proto";

const MAX_SHOWN = 4;

/** Returns a member's first few recurring warnings, and the number of the recurring ones that are left out. */
export function briefWarnings(all: readonly RecentWarning[]): { shown: RecentWarning[]; omitted: number } {
  const recurring = all.filter(({ isRecurring }) => isRecurring);
  return { shown: recurring.slice(0, MAX_SHOWN), omitted: Math.max(0, recurring.length - MAX_SHOWN) };
}

/** The count covers all repeats of a warning, but a member keeps only the details of the latest one. */
export function describeWarning({ message, details, count }: RecentWarning): string {
  return details === "" ? message : `${message} (${count > 1 ? "the latest: " : ""}${details})`;
}

/** Says in one sentence whose warnings are missing, and why. Returns undefined if none are. */
export function describeUnseenWarnings(members: readonly MemberWarnings[]): string | undefined {
  const reasons = new Set(members.flatMap(({ error }) => error || []));
  const namesWith = (reason: string): string[] => members.flatMap(({ name, error }) => (error === reason ? name : []));
  const parts = Array.from(reasons, (reason) => `${namesWith(reason).join(", ")} (${reason})`);
  return parts.length === 0 ? undefined : `Cannot see the recent warnings of ${parts.join(" and ")}.`;
}

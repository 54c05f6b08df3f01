/** What a member tells its peers about its fitness to lead: the field `leadership` of its status. */
import { type Delays, SIGNALS } from "./options.ts";
import { type RecentTransfers, TRANSFER_KINDS } from "./transfer-history.ts";

/** A member's fitness to lead, which it sends to its peers as JSON. */
export type LeadershipReport = {
  readonly priority: number;
  /** The member has disk space, has not found itself slow, and is not stopping, defragmenting or being repaired. */
  readonly canLead: boolean;
  readonly appliedIndex: number;
  /** The hexadecimal IDs of the voters to which the member has been connected for at least `stableMs`. */
  readonly reaches: readonly string[];
  readonly delaysMs: Delays;
  readonly transfers: RecentTransfers;
  /** The member has been ready to store entries for a while, but has received none, not even in part. */
  readonly isStarved: boolean;
};

export function isLeadershipReport(value: unknown): value is LeadershipReport {
  const { priority, canLead, appliedIndex, reaches, delaysMs, transfers } = fieldsOf(value);
  return (
    isCount(priority) &&
    typeof canLead === "boolean" &&
    isCount(appliedIndex) &&
    Array.isArray(reaches) &&
    SIGNALS.every((signal) => isCount(fieldsOf(delaysMs)[signal])) &&
    fieldsOf(transfers) === transfers &&
    TRANSFER_KINDS.every((kind) => isStreakOrAbsent(fieldsOf(transfers)[kind]))
  );
}

function isStreakOrAbsent(value: unknown): boolean {
  const { count, agoMs } = fieldsOf(value);
  return value === undefined || (isCount(count) && isCount(agoMs));
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}

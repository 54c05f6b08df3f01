/**
 * The record of a member's repairs that survives restarts: the unfinished repair, if any, and when recent repairs
 * ended. Times are Unix milliseconds.
 */
import { fieldsOf, wholeOf } from "./json-fields.ts";

/** `damage`: the backend fails its own checks. `divergence`: it passes them, but a majority has other data. */
export const REPAIR_CAUSES = ["damage", "divergence"] as const;
export type RepairCause = (typeof REPAIR_CAUSES)[number];

/** Which causes a member repairs. */
export type RepairMode = "off" | "damage" | "all";

export type RepairRequest = { readonly cause: RepairCause; readonly reason: string };
export type PendingRepair = RepairRequest & { readonly sinceMs: number };

export type RepairRecord = {
  readonly pending: PendingRepair | undefined;
  readonly totals: Readonly<Record<RepairCause, number>>;
  /** When the latest repairs ended, oldest first. */
  readonly endedMs: readonly number[];
};

export type RepairStatus = {
  readonly isInProgress: boolean;
  /** The number of repairs that finished in the last 24 hours. */
  readonly recent: number;
  readonly totals: RepairRecord["totals"];
  /** When the last repair ended, or 0 if there was none. */
  readonly lastEndedMs: number;
};

export const NO_REPAIRS: RepairRecord = { pending: undefined, totals: { damage: 0, divergence: 0 }, endedMs: [] };
/** With this many recent repairs, the hardware is the likely cause. */
export const SUSPECT_DISK_REPAIRS = 3;
const RECENT_MS = 24 * 3_600_000;
const MAX_REMEMBERED = 100;
/** The longest pause between two repairs, in election timeouts. */
const MAX_BACKOFF = 64;

/** Marks a repair as pending, unless an unfinished repair is already recorded. */
export function withPending(record: RepairRecord, { cause, reason }: RepairRequest, nowMs: number): RepairRecord {
  return record.pending === undefined ? { ...record, pending: { cause, reason, sinceMs: nowMs } } : record;
}

export function withFinished({ totals, endedMs }: RepairRecord, cause: RepairCause, nowMs: number): RepairRecord {
  return {
    pending: undefined,
    totals: { ...totals, [cause]: totals[cause] + 1 },
    endedMs: [...endedMs, nowMs].slice(-MAX_REMEMBERED),
  };
}

export function repairStatusOf({ pending, totals, endedMs }: RepairRecord, nowMs: number): RepairStatus {
  const recent = endedMs.filter((ms) => nowMs - ms < RECENT_MS).length;
  return { isInProgress: pending !== undefined, recent, totals, lastEndedMs: endedMs.at(-1) ?? 0 };
}

/**
 * How long the next repair must wait. The pause after a repair doubles with each recent one, so that a failing disk
 * does not keep the healthy members busy with transfers.
 */
export function backoffMs(record: RepairRecord, nowMs: number, electionMs: number): number {
  const { recent, lastEndedMs } = repairStatusOf(record, nowMs);
  if (recent === 0) return 0;
  const pauseMs = Math.min(2 ** (recent - 1), MAX_BACKOFF) * electionMs;
  // Count a negative elapsed time as 0, because the clock may have been set back.
  return Math.max(0, pauseMs - Math.max(0, nowMs - lastEndedMs));
}

/** Parses a record. Unreadable fields count as absent, because the record is stored on a disk that may be failing. */
export function parseRepairRecord(json: string): RepairRecord {
  const { pending, totals, endedMs } = fieldsOf(json);
  const { cause: name, reason, sinceMs } = fieldsOf(pending);
  const { damage, divergence } = fieldsOf(totals);
  const cause = REPAIR_CAUSES.find((known) => known === name);
  return {
    pending: cause && { cause, reason: String(reason), sinceMs: wholeOf(sinceMs) },
    totals: { damage: wholeOf(damage), divergence: wholeOf(divergence) },
    endedMs: Array.isArray(endedMs) ? endedMs.slice(-MAX_REMEMBERED).map(wholeOf) : [],
  };
}

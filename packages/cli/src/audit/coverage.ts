/**
 * Finds the gaps in a set of audit logs. A run is the time from a member's start to its stop. The member numbers the
 * records of each run from 1, so a missing number reveals a gap. Clocks can jump, so records may arrive in any order.
 * The gaps are therefore known only after all records have been added.
 */
import type { AuditRecord } from "@quorate/api";
import { isInPeriod, type Period } from "./search.ts";

/**
 * If a run has more gaps than this, they are reported as a single gap. Otherwise a log that was filtered with grep
 * would produce a report for nearly every line.
 */
const MAX_GAPS_OF_RUN = 20;
/** These records explain why a member's revision has jumped. */
const JUMPS: readonly string[] = ["Member.Restore", "Member.ForceNewCluster", "Member.Repair"];

/** A sequence of consecutively numbered records, with the number and time of its first and its last record. */
type Span = { first: number; last: number; since: string; until: string };
type Gap = { readonly since?: string; readonly time: string; readonly gap: string };

export class Coverage {
  /** Each member's runs (from a start of the member to its stop), keyed by run ID, oldest first. */
  readonly #members = new Map<string, Map<string, Run>>();

  /** Adds a record. Returns false for a duplicate, which occurs if the user passes two copies of a file. */
  add(record: AuditRecord): boolean {
    const [, runId, serial] = /^(.+)-(\d{1,15})$/.exec(record.id ?? "") ?? [];
    if (runId === undefined) return true;
    const runs = this.#members.get(record.member) ?? new Map<string, Run>();
    const run = runs.get(runId) ?? new Run();
    this.#members.set(record.member, runs.set(runId, run));
    return run.add(Number(serial), record);
  }

  /** Returns an `Audit.Gap` record for each gap in the logs that overlaps `period`. */
  gaps(period: Period): AuditRecord[] {
    return [...this.#members]
      .flatMap(([member, runs]) =>
        gapsOf([...runs.values()], period).map(({ time, ...gap }) => ({ time, member, method: "Audit.Gap", ...gap })),
      )
      .sort((a, b) => a.time.localeCompare(b.time, "en"));
  }

  /**
   * Returns notes about records that may be missing even though the files are intact. The audit policy may exclude some
   * changes, or a member may have kept running after its log ends.
   */
  notes({ until }: Period): string[] {
    return [...this.#members].flatMap(([member, byId]) => {
      const runs = [...byId.values()];
      const last = runs.at(-1)!;
      const notes = runs.some(({ isFiltered }) => isFiltered) ? [`the policy of ${member} leaves out changes`] : [];
      if (last.stop !== undefined || (until !== undefined && until <= last.until)) return notes;
      const end = `the records of ${member} end at ${last.until} without a stop`;
      return [...notes, `${end}. Unless it is running and can write its log, later ones may be missing`];
    });
  }
}

class Run {
  /** The ranges of record numbers that were found, in ascending order. There is always at least one range. */
  readonly spans: Span[] = [];
  start: AuditRecord | undefined = undefined;
  stop: AuditRecord | undefined = undefined;
  isFiltered = false;
  explainsJump = false;
  /** The lowest and the highest revision that the recorded calls of this run created. */
  minRevision = Number.POSITIVE_INFINITY;
  maxRevision = 0;

  get since(): string {
    return this.spans[0]!.since;
  }

  get until(): string {
    return this.spans.at(-1)!.until;
  }

  add(serial: number, record: AuditRecord): boolean {
    const { time, method, revision } = record;
    const at = this.spans.findLastIndex(({ first }) => first <= serial);
    const before = this.spans[at];
    if (before !== undefined && serial <= before.last) return false;
    if (before?.last === serial - 1) Object.assign(before, { last: serial, until: time });
    else this.spans.splice(at + 1, 0, { first: serial, last: serial, since: time, until: time });
    if (method === "Audit.Start") this.start = record;
    if (method === "Audit.Stop") this.stop = record;
    this.isFiltered ||= method === "Audit.Filtered";
    this.explainsJump ||= JUMPS.includes(method);
    if (revision !== undefined && createsRevision(record)) {
      this.minRevision = Math.min(this.minRevision, revision);
      this.maxRevision = Math.max(this.maxRevision, revision);
    }
    return true;
  }
}

function createsRevision({ method, outcome, keys = [] }: AuditRecord): boolean {
  return (
    outcome === "ok" && method.startsWith("KV.") && keys.some(({ op, deleted = 0 }) => op === "put" || deleted > 0)
  );
}

function gapsOf(runs: readonly Run[], period: Period): Gap[] {
  return runs.flatMap((run, i) => {
    const previous = runs[i - 1];
    const missing = missingLines(run, previous, period);
    if (previous === undefined || !isInPeriod(period, previous.until, run.since)) return missing;
    return [
      ...doubtsBetween(previous, run).map((gap) => ({ since: previous.until, time: run.since, gap })),
      ...missing,
    ];
  });
}

function missingLines({ spans }: Run, previous: Run | undefined, period: Period): Gap[] {
  const holes = spans.flatMap(({ first, since: time }, i) => {
    const count = first - 1 - (spans[i - 1]?.last ?? 0);
    const since = (spans[i - 1] ?? previous)?.until;
    return count > 0 && isInPeriod(period, since ?? "", time) ? [{ ...(since && { since }), time, count }] : [];
  });
  const total = holes.reduce((sum, { count }) => sum + count, 0);
  const shown = holes.length > MAX_GAPS_OF_RUN ? [{ ...holes[0], time: holes.at(-1)!.time, count: total }] : holes;
  return shown.map(({ count, ...times }) => ({
    ...times,
    gap: `${count === 1 ? "1 record is" : `${count} records are`} not in these files`,
  }));
}

function doubtsBetween(previous: Run, next: Run): string[] {
  const doubts: string[] = [];
  if (previous.stop === undefined) {
    const causes = `it was killed, or could not write its log${previous.start ? "" : ", or ran release 0.2.0"}`;
    doubts.push(`records may be missing, because the member did not record its stop: ${causes}`);
  }
  if (next.explainsJump) return doubts;
  const [stopped, started] = [previous.stop?.revision, next.start?.revision];
  if (stopped !== undefined && started !== undefined && stopped !== started) {
    const cause = started > stopped ? "it ran without these files, or was restored" : "it was restored or replaced";
    doubts.push(`the member stopped at revision ${stopped} and started at ${started}: ${cause}`);
  } else if (next.minRevision <= previous.maxRevision) {
    doubts.push(`the revision went back from ${previous.maxRevision} to below ${next.minRevision}, as in a restore`);
  } else if (previous.stop !== undefined && stopped === undefined) {
    doubts.push("the member stopped at an unknown revision, so it may have been restored or replaced");
  }
  return doubts;
}

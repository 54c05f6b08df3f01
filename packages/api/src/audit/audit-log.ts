/**
 * The audit log of one member. It decides which requests to record, and numbers the records. When writing falls behind,
 * it drops records or refuses requests. A call is recorded only by the member that received it, and not when its entry
 * is applied. So replaying the raft log creates no duplicate records.
 */
import type { Waiter } from "@quorate/host";
import type { Lessor } from "@quorate/machine";
import type { OwnProposal } from "@quorate/member";
import { type Status, statusOf } from "../call/statuses.ts";
import type { CallRecord, Origin } from "../call-record/account.ts";
import { OK } from "../call-record/accounted-call.ts";
import type { Details } from "../call-record/action.ts";
import type { Auditor } from "../call-record/ports.ts";
import { type AuditCounts, AuditQueue, type AuditQueueDeps, MAX_QUEUED } from "./audit-queue.ts";
import { AUDIT_FAILURE, AUDIT_REFUSAL, type AuditOutcome, isChange, outcomeOf } from "./outcome.ts";
import { type Marker, type OwnMethod, ownAccount, proposalAccount } from "./own-changes.ts";
import { AuditPolicy, type AuditRule, isRecorded } from "./policy.ts";
import { AUDIT_FORMAT, formatAccount, textToJson } from "./record.ts";
import { Repeats } from "./repeats.ts";
import { hideUnknownName } from "./user-names.ts";

/**
 * The minimum interval between `Audit.Filtered` lines. Such a line warns readers that the policy has omitted a change.
 * One line would not be enough, because rotation eventually deletes the file that contains it.
 */
const FILTERED_EVERY_MS = 3_600_000;

/** A log that cannot be written is `refusing` if it is strict, and otherwise `blocked`. */
export type AuditState = "ok" | "blocked" | "refusing";

export type AuditOptions = {
  /** The member's name. */
  readonly member: string;
  /** Identifies this start of the member. A record's ID is the run ID followed by the record's serial number. */
  readonly runId: string;
  readonly rules: readonly AuditRule[];
  readonly isStrict: boolean;
};

export type AuditDeps = AuditQueueDeps & {
  readonly wallMs: () => number;
  /** In RFC 3339, UTC, with milliseconds. */
  readonly formatTime: (wallMs: number) => string;
};

export class AuditLog implements Auditor {
  readonly #options: AuditOptions;
  readonly #deps: AuditDeps;
  readonly #queue: AuditQueue;
  readonly #memberField: string;
  readonly #repeats: Repeats;
  #isUser: (name: string) => boolean = () => false;
  #phase: "opening" | "started" | "finished" = "opening";
  #filteredMs = Number.NEGATIVE_INFINITY;
  #policy: AuditPolicy;
  #serial = 0;
  /** The cached prefix of all lines that are written in the millisecond `#headMs`. */
  #head = "";
  #headMs = -1;
  /** The records that were dropped since the last line. */
  #gap: { count: number; readonly sinceMs: number } | undefined = undefined;
  #onFlushed: (() => void) | undefined = undefined;

  constructor(options: AuditOptions, deps: AuditDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#policy = new AuditPolicy(options.rules);
    this.#memberField = `"member":${textToJson(options.member)}`;
    this.#queue = new AuditQueue(options.isStrict, deps);
    this.#repeats = new Repeats({
      timers: deps.timers,
      now: () => deps.formatTime(deps.wallMs()),
      write: (fields, calls) => (this.#queue.size >= MAX_QUEUED ? this.#drop(calls) : this.#write(fields, 1)),
    });
    this.#queue.onWritten = () => {
      this.#reportGap();
      if (this.#queue.size === 0) this.#onFlushed?.();
    };
  }

  get counts(): Readonly<AuditCounts> {
    return this.#queue.counts;
  }

  get errorCode(): string | undefined {
    return this.#queue.errorCode;
  }

  get policy(): Pick<AuditPolicy, "counts"> {
    return this.#policy;
  }

  /** Replaces the policy. The change is always recorded, since it may explain why records are missing. */
  setRules(rules: readonly AuditRule[]): void {
    if (this.#phase === "finished") return;
    this.#policy = new AuditPolicy(rules);
    if (this.#queue.size >= MAX_QUEUED) this.#drop(1);
    else this.#mark("Audit.Reload", 0, { rules: rules.length });
  }

  /**
   * With --audit-strict, refuses a change while the log is blocked or its queue is full. A change that the policy would
   * not record anyway is let through.
   */
  refusal(account: CallRecord): Status | undefined {
    const { isStrict } = this.#options;
    return isStrict && this.#isBehind && isChange(account) && isRecorded(this.#policy.rules, account, "ok")
      ? AUDIT_REFUSAL
      : undefined;
  }

  record(account: CallRecord, status: Status): boolean {
    const { isStrict } = this.#options;
    const outcome = outcomeOf(account, status);
    if (!this.#policy.decide(account, outcome)) {
      if (outcome === "ok" && isChange(account)) this.#noteFiltered();
      return false;
    }
    hideUnknownName(account, outcome, this.#isUser);
    const isEvidence = isStrict && account.isAdmitted && isChange(account);
    if (outcome !== "ok" && outcome !== "unknown") this.#recordFailure(account, outcome, status.message);
    // Strict mode doubles the queue's limit for changes that may have taken effect. A flood of refused requests then
    // cannot displace the records of those changes.
    else if (this.#queue.size >= (isEvidence ? 2 * MAX_QUEUED : MAX_QUEUED)) this.#drop(1);
    else this.#write(formatAccount(account, outcome, status.message), 1);
    // The response to a successful change or login normally waits for its record. If the log is blocked or full, a
    // change waits only in strict mode. A login then never waits, so that clients can still log in and read.
    return outcome === "ok" && account.action.kind !== "read" && (isEvidence || !this.#isBehind);
  }

  /**
   * Calls `done` when the request's record is written, or when the log stops waiting for the write. In strict mode, a
   * change gets an error if its record was not written. A login never gets that error, because clients must still be
   * able to read.
   */
  whenWritten(account: CallRecord, done: (failure: Status | undefined) => void): void {
    const release: typeof done = isChange(account) ? done : () => done(undefined);
    if (this.#gap === undefined) this.#queue.hold(release);
    else release(this.#options.isStrict ? AUDIT_FAILURE : undefined);
  }

  get isStrict(): boolean {
    return this.#options.isStrict;
  }

  get state(): AuditState {
    if (!this.#isBehind) return "ok";
    return this.isStrict ? "refusing" : "blocked";
  }

  /** Call this when the member has opened its store at `revision`, and again after each repair. */
  start(revision: number, isUser: (name: string) => boolean): void {
    this.#isUser = isUser;
    if (this.#phase !== "opening") return;
    this.#phase = "started";
    this.#mark("Audit.Start", revision, { format: AUDIT_FORMAT });
  }

  /**
   * Records a change that the member has made outside the raft log.
   * @param failure undefined if the change succeeded.
   */
  recordOwn(method: OwnMethod, details?: Details, failure?: Status, origin?: Origin): void {
    this.record(ownAccount(method, details, origin), failure ?? OK);
  }

  /** Returns a callback that records the result of a member's own proposal, or undefined if no record is needed. */
  waiterFor(proposal: OwnProposal, lessor: Lessor): Waiter | undefined {
    const account = proposalAccount(proposal, lessor);
    if (account === undefined) return undefined;
    return (settled) => {
      const status = settled.kind === "failed" ? statusOf(settled.code) : OK;
      if (settled.kind === "done") account.revoked = settled.revoked;
      if (settled.kind === "txn" || settled.kind === "deleteRange") account.settle(settled);
      else if (settled.kind !== "failed" && "revision" in settled) account.revision = settled.revision;
      // A member repeats a proposal until it takes effect, so failed duplicates are normal and are not recorded.
      if (status === OK || outcomeOf(account, status) === "unknown") this.record(account, status);
    };
  }

  /**
   * Adds the last lines, and calls back when everything is written.
   * @param revision the revision with which the member will start again; 0 if that is not known.
   */
  finish(revision: number, done: () => void): void {
    this.#repeats.endPeriod();
    if (this.#serial > 0) this.#mark("Audit.Stop", revision);
    this.#phase = "finished";
    if (this.#queue.size === 0) done();
    else this.#onFlushed = done;
  }

  /** Returns the number of records that were neither written nor reported as dropped. */
  stop(): number {
    this.#queue.stop();
    return this.#queue.unwrittenRecords + (this.#gap?.count ?? 0);
  }

  get #isBehind(): boolean {
    return this.#queue.counts.isBlocked || this.#queue.size >= MAX_QUEUED;
  }

  #recordFailure(account: CallRecord, outcome: AuditOutcome, error: string): void {
    if (this.#phase === "finished" || this.#repeats.absorb(account, outcome, error)) return;
    if (this.#queue.size >= MAX_QUEUED) return this.#drop(1);
    const fields = formatAccount(account, outcome, error);
    this.#repeats.charge(fields.length);
    this.#write(fields, 1);
  }

  #noteFiltered(): void {
    const nowMs = this.#deps.wallMs();
    if (Math.abs(nowMs - this.#filteredMs) < FILTERED_EVERY_MS || this.#isBehind) return;
    this.#filteredMs = nowMs;
    this.#mark("Audit.Filtered", 0);
  }

  #mark(marker: Marker, revision: number, details?: Details): void {
    const account = ownAccount(marker, details);
    account.revision = revision;
    this.#write(formatAccount(account, "ok", ""), 0);
  }

  #write(fields: string, records: number): void {
    this.#reportGap();
    this.#queue.add(this.#beginLine() + fields, records);
  }

  #drop(count: number): void {
    this.#queue.counts.dropped += count;
    this.#gap ??= { count: 0, sinceMs: this.#deps.wallMs() };
    this.#gap.count += count;
  }

  #reportGap(): void {
    if (this.#gap === undefined) return;
    const { count, sinceMs } = this.#gap;
    this.#gap = undefined;
    const fields = `"method":"Audit.Dropped","dropped":${count},"since":"${this.#deps.formatTime(sinceMs)}"`;
    this.#queue.add(`${this.#beginLine()}${fields}}\n`, 0);
  }

  #beginLine(): string {
    const nowMs = this.#deps.wallMs();
    if (nowMs !== this.#headMs) {
      this.#headMs = nowMs;
      this.#head = [
        '{"time":"',
        this.#deps.formatTime(nowMs),
        '",',
        this.#memberField,
        ',"id":"',
        this.#options.runId,
      ].join("");
    }
    return `${this.#head}-${++this.#serial}",`;
  }
}

/**
 * The audit log of one member: decides what is recorded, dropped or refused, and numbers the records. Only the member
 * that receives a call records it, so replaying the raft log repeats nothing.
 */
import type { Waiter } from "@quorate/host";
import type { Lessor } from "@quorate/machine";
import type { OwnProposal } from "@quorate/member";
import type { Account, Origin } from "../account/account.ts";
import { OK } from "../account/accounted-call.ts";
import type { Details } from "../account/action.ts";
import type { Auditor } from "../account/ports.ts";
import { type Status, statusOf } from "../call/statuses.ts";
import { type AuditCounts, AuditQueue, type AuditQueueDeps, MAX_QUEUED } from "./audit-queue.ts";
import { AUDIT_FAILURE, AUDIT_REFUSAL, isChange, outcomeOf } from "./outcome.ts";
import { type OwnMethod, ownAccount, proposalAccount } from "./own-changes.ts";
import { type AuditRule, isRecorded } from "./policy.ts";
import { formatAccount, textToJson } from "./record.ts";

export type AuditOptions = {
  /** The member's name. */
  readonly member: string;
  /** Differs for each start. A record's id is this and its number. */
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
  #serial = 0;
  /** The beginning of the lines of one millisecond. */
  #head = "";
  #headMs = -1;
  /** The records that were dropped since the last line. */
  #gap: { count: number; readonly sinceMs: number } | undefined = undefined;
  #onFlushed: (() => void) | undefined = undefined;

  constructor(options: AuditOptions, deps: AuditDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#memberField = `"member":${textToJson(options.member)}`;
    this.#queue = new AuditQueue(options.isStrict, deps);
    this.#queue.onWritten = () => {
      this.#reportGap();
      if (this.#queue.size === 0) this.#onFlushed?.();
    };
  }

  get counts(): Readonly<AuditCounts> {
    return this.#queue.counts;
  }

  /** A request that the policy drops needs no log. */
  refusal(account: Account): Status | undefined {
    const { isStrict, rules } = this.#options;
    return isStrict && this.#isBehind && isChange(account) && isRecorded(rules, account, "ok")
      ? AUDIT_REFUSAL
      : undefined;
  }

  record(account: Account, status: Status): boolean {
    const { isStrict, rules } = this.#options;
    const outcome = outcomeOf(account, status);
    if (!isRecorded(rules, account, outcome)) return false;
    const isEvidence = isStrict && account.isAdmitted && isChange(account);
    // A flood of refusals must not displace the changes that were under way.
    if (this.#queue.size >= (isEvidence ? 2 * MAX_QUEUED : MAX_QUEUED)) this.#drop();
    else {
      this.#reportGap();
      this.#queue.add(this.#beginLine() + formatAccount(account, outcome, status.message), 1);
    }
    // Readers must be able to log in while the log is behind.
    return outcome === "ok" && account.action.kind !== "read" && (isEvidence || !this.#isBehind);
  }

  whenWritten(release: (failure: Status | undefined) => void): void {
    if (this.#gap === undefined) this.#queue.hold(release);
    else release(this.#options.isStrict ? AUDIT_FAILURE : undefined);
  }

  /** Records a change that the member has made outside the raft log. @param failure undefined if it succeeded. */
  recordOwn(method: OwnMethod, details?: Details, failure?: Status, origin?: Origin): void {
    this.record(ownAccount(method, details, origin), failure ?? OK);
  }

  /** Returns what records the result of a member's own proposal; undefined if it needs no record. */
  waiterFor(proposal: OwnProposal, lessor: Lessor): Waiter | undefined {
    const account = proposalAccount(proposal, lessor);
    if (account === undefined) return undefined;
    return (settled) => {
      const status = settled.kind === "failed" ? statusOf(settled.code) : OK;
      if (settled.kind === "done") account.revoked = settled.revoked;
      if (settled.kind === "txn" || settled.kind === "deleteRange") account.settle(settled);
      else if (settled.kind !== "failed" && "revision" in settled) account.revision = settled.revision;
      // A member repeats its proposals until one takes effect, so the others fail.
      if (status === OK || outcomeOf(account, status) === "unknown") this.record(account, status);
    };
  }

  /** Calls back when everything is written. */
  flush(done: () => void): void {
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

  #drop(): void {
    this.#queue.counts.dropped++;
    this.#gap ??= { count: 0, sinceMs: this.#deps.wallMs() };
    this.#gap.count++;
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

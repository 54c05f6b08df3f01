/**
 * Summarizes repeated calls that had no effect, such as denied calls. A flood of these calls could otherwise fill the
 * log, and rotation would then delete more important records.
 *
 * Calls form a group if they have the same user, IP address, protocol, method and outcome. The first few calls of a
 * group get their own records. Later calls share one summary line per period. A group is forgotten when a period ends
 * without a summary for that group.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { CallRecord } from "../call-record/account.ts";
import { leavesOf } from "../call-record/action.ts";
import type { AuditOutcome } from "./outcome.ts";
import { formatCaller, formatKeys, formatRange, textToJson } from "./record.ts";

const PERIOD_MS = 10_000;
/** How many calls of a group get their own records before the rest are summarized. */
export const MAX_SINGLES = 10;
/** Once the individual records of a period total this many characters, all further calls are summarized. */
const MAX_SINGLES_SIZE = 512 * 1024;
/** The maximum number of groups. Beyond this limit, calls from new callers are grouped by method and outcome only. */
export const MAX_GROUPS = 1_024;
/** A summary lists distinct keys until they have this many characters. */
const MAX_KEYS_SIZE = 2_048;

export type RepeatsDeps = {
  readonly timers: Pick<Timers, "after">;
  readonly now: () => string;
  /**
   * Writes a summary line.
   * @param fields the line's JSON fields, including the closing brace.
   * @param calls the number of calls that the summary covers.
   */
  readonly write: (fields: string, calls: number) => void;
};

type Group = { singles: number; summary: Summary | undefined };

export class Repeats {
  readonly #deps: RepeatsDeps;
  /** The groups of similar calls, keyed by the JSON fields that the calls share: caller, method and outcome. */
  readonly #groups = new Map<string, Group>();
  #singlesSize = 0;
  #cancelTimer: Cancel | undefined = undefined;

  constructor(deps: RepeatsDeps) {
    this.#deps = deps;
  }

  /**
   * Adds a failed call to a summary and returns true, or returns false if the call needs its own record. The size of
   * that record must then be passed to `charge`.
   */
  absorb(account: CallRecord, outcome: AuditOutcome, error: string): boolean {
    const group = this.#groupOf(account, outcome);
    this.#schedule();
    if (group.singles++ < MAX_SINGLES && this.#singlesSize < MAX_SINGLES_SIZE) return false;
    group.summary ??= new Summary(this.#deps.now(), error);
    group.summary.add(account, error);
    return true;
  }

  charge(size: number): void {
    this.#singlesSize += size;
  }

  /** Writes the summaries, and stops the timer. */
  endPeriod(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#singlesSize = 0;
    for (const [common, group] of this.#groups) {
      const { summary } = group;
      group.summary = undefined;
      if (summary === undefined) this.#groups.delete(common);
      else this.#deps.write(`${common}${summary.format()}}\n`, summary.calls);
    }
  }

  #schedule(): void {
    this.#cancelTimer ??= this.#deps.timers.after(PERIOD_MS, () => {
      this.endPeriod();
      if (this.#groups.size > 0) this.#schedule();
    });
  }

  #groupOf(account: CallRecord, outcome: AuditOutcome): Group {
    const call = `"method":"${account.method}","outcome":"${outcome}"`;
    const own = `${formatCaller(account, account.origin.address)},${call}`;
    const common = this.#groups.size < MAX_GROUPS || this.#groups.has(own) ? own : call;
    return this.#groups.getOrInsertComputed(common, () => ({ singles: 0, summary: undefined }));
  }
}

class Summary {
  calls = 0;
  readonly #since: string;
  /** The error that all summarized calls share, or undefined if their errors differ. */
  #error: string | undefined;
  readonly #keys = new Set<string>();
  #keysSize = 0;
  #omittedKeys = 0;

  constructor(since: string, error: string) {
    this.#since = since;
    this.#error = error;
  }

  add({ action }: CallRecord, error: string): void {
    this.calls++;
    if (error !== this.#error) this.#error = undefined;
    for (const { op, range } of leavesOf(action.op)) this.#addKey(`{"op":"${op}",${formatRange(range)}}`);
    if (action.op?.op !== "txn") return;
    for (const range of action.op.compare) this.#addKey(`{"op":"compare",${formatRange(range)}}`);
  }

  format(): string {
    const error = this.#error === undefined ? "" : `,"error":${textToJson(this.#error)}`;
    const keys = formatKeys([...this.#keys], this.#keys.size + this.#omittedKeys);
    return `${error},"repeated":${this.calls},"since":"${this.#since}"${keys}`;
  }

  #addKey(entry: string): void {
    if (this.#keys.has(entry)) return;
    if (this.#keysSize >= MAX_KEYS_SIZE) this.#omittedKeys++;
    else {
      this.#keys.add(entry);
      this.#keysSize += entry.length;
    }
  }
}

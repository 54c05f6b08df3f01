/**
 * Combines one member's rate limits and prefix quotas, and keeps statistics for each rule. gates/request-gates.ts calls
 * `admit` once for each stage of a request's admission.
 */
import type { KeyRange, RangeUsage } from "@quorate/mvcc";
import type { Status } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import { ADMITTED, type Admission, type Limiter, type LimitStage } from "../call-record/ports.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { Quotas } from "./quotas.ts";
import { type OnLimited, Rates } from "./rates.ts";
import type { LimitOutcome, LimitRule } from "./rules.ts";

export type RuleStats = {
  readonly rule: LimitRule;
  /**
   * The number of calls that matched the rule, whether or not they were limited. The count survives a reload if the
   * rule keeps its name.
   */
  readonly matched: number;
  /**
   * How often the rule has limited a call. A report-only rule counts the calls that it would have limited. The counts
   * restart when `isEnforced` changes.
   */
  readonly counts: Readonly<Record<LimitOutcome, number>>;
  /** Undefined if the rule has no rate. */
  readonly queuedCalls: number | undefined;
  /** Undefined if the rule has no quota. */
  readonly usage: Pick<RangeUsage, "keys" | "bytes" | "isComplete"> | undefined;
};

type Counted = { readonly rule: LimitRule; readonly counts: Record<LimitOutcome, number> };

export class Limits implements Limiter {
  readonly #rates: Rates;
  readonly #quotas: Quotas;
  #rules = new Map<string, Counted>();
  #isStopped = false;

  /** @param onLimited is called for each request that a rule delays or refuses, or would if it were enforced. */
  constructor(server: EtcdServer, onLimited: OnLimited = () => {}) {
    const count: OnLimited = (rule, outcome, account) => {
      const counted = this.#rules.get(rule.name);
      if (counted !== undefined) counted.counts[outcome]++;
      onLimited(rule, outcome, account);
    };
    this.#rates = new Rates(server, count);
    this.#quotas = new Quotas(server, count);
  }

  setRules(rules: readonly LimitRule[]): void {
    if (this.#isStopped) return;
    const before = this.#rules;
    this.#rules = new Map();
    for (const rule of rules) {
      const old = before.get(rule.name);
      const isSame = old !== undefined && old.rule.isEnforced === rule.isEnforced;
      this.#rules.set(rule.name, { rule, counts: isSame ? old.counts : { delayed: 0, queue_full: 0, over_quota: 0 } });
    }
    this.#rates.setRules(rules);
    this.#quotas.setRules(rules);
  }

  /** Call this periodically, so that quota usage is recounted after a snapshot even if no write arrives. */
  poll(): void {
    this.#quotas.followStore();
  }

  stats(): RuleStats[] {
    this.poll();
    return Array.from(this.#rules, ([name, counted]) => {
      const [rate, quota] = [this.#rates.statsOf(name), this.#quotas.statsOf(name)];
      return {
        ...counted,
        matched: (rate ?? quota)?.matched ?? 0,
        queuedCalls: rate?.queuedCalls,
        usage: quota?.usage,
      };
    });
  }

  admit(stage: LimitStage, account: CallRecord): Admission {
    if (stage === "quota") return this.#quotas.admit(account);
    return account.action.isExempt ? ADMITTED : this.#rates.admit(stage, account);
  }

  sent(account: CallRecord, bytes: number, watched: KeyRange | undefined, message?: Uint8Array): number {
    // Watch events count against the rates even if `account` is exempt. On a stream, `account` only describes a recent
    // request, which may happen to be an exempt progress request.
    return account.action.isExempt && watched === undefined ? 0 : this.#rates.sent(account, bytes, watched, message);
  }

  ended(account: CallRecord, status: Status): void {
    this.#rates.ended(account, status);
    this.#quotas.release(account);
  }

  stop(): void {
    this.#isStopped = true;
    this.#rates.stop();
    this.#quotas.stop();
  }
}

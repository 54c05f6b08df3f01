/**
 * One member's limits. A request waits for its rates first, and is then checked against the quotas, so that check is
 * never older than the proposal.
 */
import type { KeyRange, RangeUsage } from "@quorate/mvcc";
import type { Account } from "../account/account.ts";
import type { Admission, Limiter } from "../account/ports.ts";
import type { Status } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { Quotas } from "./quotas.ts";
import { type OnLimited, Rates } from "./rates.ts";
import type { LimitOutcome, LimitRule } from "./rules.ts";

export type RuleStats = {
  readonly rule: LimitRule;
  /** What the rule did, or would have done, since it got its mode. */
  readonly counts: Readonly<Record<LimitOutcome, number>>;
  /** Undefined without a rate. */
  readonly queuedCalls: number | undefined;
  /** Undefined without a quota. */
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

  /** To be called periodically, so that counting after a snapshot does not wait for the next write. */
  poll(): void {
    this.#quotas.followStore();
  }

  stats(): RuleStats[] {
    this.poll();
    return Array.from(this.#rules, ([name, counted]) => ({
      ...counted,
      queuedCalls: this.#rates.queuedCalls(name),
      usage: this.#quotas.usageOf(name),
    }));
  }

  admit(account: Account, resume: (refusal: Status | undefined) => void): Admission {
    const admission = this.#rates.admit(account, (refusal) => resume(refusal ?? this.#quotas.reserve(account)));
    if (admission.kind !== "now") return admission;
    const status = this.#quotas.reserve(account);
    return status === undefined ? admission : { kind: "refused", status };
  }

  sent(account: Account, bytes: number, watched: KeyRange | undefined): number {
    // The last request of a watch stream may be exempt, as a progress request is. Its events never are.
    return account.action.isExempt && watched === undefined ? 0 : this.#rates.sent(account, bytes, watched);
  }

  ended(account: Account): void {
    this.#rates.ended(account);
    this.#quotas.release(account);
  }

  stop(): void {
    this.#isStopped = true;
    this.#rates.stop();
    this.#quotas.stop();
  }
}

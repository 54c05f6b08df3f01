/**
 * Finds the token buckets that a request is charged to. Failed logins and denied calls have separate buckets, so they
 * never take tokens from a user's permitted calls.
 */
import { MAX_WAITING_CALLS } from "../auth/password-queue.ts";
import type { Bucket, Clock } from "./bucket.ts";
import { type Cost, costWithin, type Demand } from "./demand.ts";
import { boundsOf } from "./key-tally.ts";
import { RuleBuckets } from "./rule-buckets.ts";
import { type LimitRule, matches, newRate, type Rate } from "./rules.ts";
import { appended } from "./short-lists.ts";

/**
 * The minimum burst of logins per address, even under a very low rate. Only logins in progress and recently failed
 * logins count against the burst.
 */
export const MIN_LOGIN_BURST = 10;

/**
 * The groups of rate rules:
 * - `general` rules apply before authentication.
 * - `specific` rules apply after authentication.
 * - `permitted` contains all general and specific rules.
 * - `bytes` contains the `permitted` rules that limit bytes.
 * - `denied` rules limit denied calls.
 * - `login` rules limit logins.
 */
export type RateGroup = "general" | "specific" | "permitted" | "bytes" | "denied" | "login";

export type Due = { readonly rule: LimitRule; readonly bucket: Bucket; readonly cost: Cost };

type RatedRule = { readonly rule: LimitRule; readonly rate: Rate; readonly buckets: RuleBuckets };

export class RateTable {
  /** The sorted starts and ends of all prefixes that have a byte rate, for `KeyTally`. */
  readonly bounds: readonly string[];
  readonly groups: Readonly<Record<RateGroup, readonly RatedRule[]>>;

  /** Each rule inherits the buckets of the rule with the same name in `before`. Their queues must be empty. */
  constructor(rules: readonly LimitRule[], clock: Clock, before?: RateTable) {
    const build = (group: RateGroup, rateOf: (rule: LimitRule) => Rate | undefined): RatedRule[] => {
      const kept = new Map(before?.groups[group].map(({ rule, buckets }) => [rule.name, buckets]));
      return rules.flatMap((rule) => {
        const rate = rateOf(rule);
        if (rate === undefined) return [];
        const buckets = kept.get(rule.name) ?? new RuleBuckets(rate, clock);
        buckets.setRate(rate);
        return { rule, rate, buckets };
      });
    };
    const permitted = build("permitted", ({ rate }) => rate);
    this.groups = {
      permitted,
      general: permitted.filter(isGeneral),
      specific: permitted.filter((rated) => !isGeneral(rated)),
      bytes: permitted.filter(({ rate }) => Number.isFinite(rate.bytesPerSecond)),
      denied: build("denied", (rule) => (namesNobody(rule) && rule.rate?.per === "user" ? rule.rate : undefined)),
      login: build("login", loginRateOf),
    };
    this.bounds = boundsOf(this.groups.bytes.flatMap(({ rule }) => rule.prefixes));
  }

  /** Returns undefined if the rule has no rate. */
  statsOf(name: string): { readonly matched: number; readonly queuedCalls: number } | undefined {
    const { permitted, denied, login } = this.groups;
    const all = [permitted, denied, login].flatMap((group) => group.find(({ rule }) => rule.name === name) ?? []);
    if (all.length === 0) return undefined;
    return {
      matched: all.reduce((sum, { buckets }) => sum + buckets.matched, 0),
      queuedCalls: all.reduce((sum, { buckets }) => sum + buckets.queuedCalls, 0),
    };
  }
}

/**
 * Returns the token bucket and the cost for each rule of `group` that matches the request.
 * @param isArrival true the first time that the request is checked, so that each rule counts the match once.
 */
export function duesOf(group: readonly RatedRule[], demand: Demand, isArrival = false): Due[] {
  let dues: Due[] | undefined;
  for (const { rule, buckets } of group) {
    if (!matches(rule, demand)) continue;
    if (isArrival) buckets.matched++;
    dues = appended(dues, { rule, bucket: buckets.of(demand), cost: costWithin(rule.prefixes, demand) });
  }
  return dues ?? [];
}

function namesNobody({ users, prefixes }: LimitRule): boolean {
  return users.length === 0 && prefixes.length === 0;
}

/** Returns true if the rule depends on neither the user nor the keys, so that it can apply before authentication. */
function isGeneral({ rule, rate }: RatedRule): boolean {
  return namesNobody(rule) && rate.per !== "user";
}

function loginRateOf(rule: LimitRule): Rate | undefined {
  if (rule.rate === undefined || !namesNobody(rule) || !Number.isFinite(rule.rate.callsPerSecond)) return undefined;
  const { callsPerSecond, burstMs, maxQueuedCalls } = rule.rate;
  const rate = newRate({ callsPerSecond, per: "address" });
  return {
    ...rate,
    burstMs: Math.max(burstMs, (1_000 * MIN_LOGIN_BURST) / callsPerSecond),
    // Valid logins that arrive together wait for each other, and a short queue must not refuse them.
    maxQueuedCalls: Math.max(maxQueuedCalls, MAX_WAITING_CALLS),
  };
}

/**
 * Decides which requests the audit log records. Each key or range of a request is checked separately, and the first
 * matching rule says "record" or "drop". One "record" is enough to record the request. So a transaction cannot escape
 * the log by also touching a key that the policy drops.
 */
import { type KeyRange, OPEN_END } from "@quorate/mvcc";
import type { CallRecord } from "../call-record/account.ts";
import type { KeyOp } from "../call-record/action.ts";
import { METHODS } from "../methods.ts";
import type { AuditOutcome } from "./outcome.ts";
import { OWN_METHODS } from "./own-changes.ts";
import { userOf } from "./record.ts";

/** A condition that is undefined matches everything. */
export type AuditRule = {
  readonly action: "record" | "drop";
  readonly users?: ReadonlySet<string> | undefined;
  /** Full names, such as "KV.Put". */
  readonly methods?: ReadonlySet<string> | undefined;
  readonly outcomes?: ReadonlySet<AuditOutcome> | undefined;
  readonly prefixes?: readonly KeyRange[] | undefined;
};

const ALL_KEYS: KeyRange = { from: "", to: OPEN_END, single: false };

/** The current rules, with a count of the requests that each rule has decided. */
export class AuditPolicy {
  readonly rules: readonly AuditRule[];
  readonly #tallies: ReadonlyMap<AuditRule, { matched: number; lastRequest: number }>;
  #requests = 0;

  constructor(rules: readonly AuditRule[]) {
    this.rules = rules;
    this.#tallies = new Map(rules.map((rule) => [rule, { matched: 0, lastRequest: 0 }]));
  }

  /**
   * Returns whether to record a finished request. Each rule counts the request at most once, even if the rule matches
   * several keys.
   */
  decide(account: CallRecord, outcome: AuditOutcome): boolean {
    this.#requests++;
    return isRecorded(this.rules, account, outcome, this.#count);
  }

  counts(): { readonly action: AuditRule["action"]; readonly matched: number }[] {
    return Array.from(this.#tallies, ([{ action }, { matched }]) => ({ action, matched }));
  }

  readonly #count = (rule: AuditRule): void => {
    const tally = this.#tallies.get(rule)!;
    if (tally.lastRequest !== this.#requests) tally.matched++;
    tally.lastRequest = this.#requests;
  };
}

export function isRecorded(
  rules: readonly AuditRule[],
  account: CallRecord,
  outcome: AuditOutcome,
  onMatch?: (rule: AuditRule) => void,
): boolean {
  const byDefault = account.action.kind !== "read" || outcome === "denied" || outcome === "refused";
  if (rules.length === 0) return byDefault;
  const user = userOf(account);
  const candidates = rules.filter(
    ({ users, methods, outcomes }) =>
      (methods?.has(account.method) ?? true) && (users?.has(user) ?? true) && (outcomes?.has(outcome) ?? true),
  );
  const decide = (range: KeyRange | undefined): boolean => {
    const rule = candidates.find((candidate) => matchesKeys(candidate, range));
    if (rule !== undefined) onMatch?.(rule);
    return rule === undefined ? byDefault : rule.action === "record";
  };
  const ranges = rangesOf(account);
  return ranges.length === 0 ? decide(undefined) : ranges.some(decide);
}

/** Returns the methods that match a pattern such as "Put", "KV.Put", "Auth.*" or "*", ignoring case. */
export function methodsMatching(pattern: string): string[] {
  const capitalize = (word: string): string => (word === "kv" ? "KV" : word.charAt(0).toUpperCase() + word.slice(1));
  const served = Object.entries(METHODS).flatMap(([service, rows]) =>
    Object.keys(rows).map((name) => `${capitalize(service)}.${capitalize(name)}`),
  );
  return [...served, ...OWN_METHODS].filter((method) => {
    const [service, name] = method.split(".");
    return [method, name, `${service}.*`, "*"].some((form) => form?.toLowerCase() === pattern.toLowerCase());
  });
}

/**
 * A `record` rule matches a range that overlaps a prefix. A `drop` rule matches only a range that is inside a prefix.
 */
function matchesKeys({ action, prefixes }: AuditRule, range: KeyRange | undefined): boolean {
  if (prefixes === undefined) return true;
  if (range === undefined) return false;
  if (action === "record") return prefixes.some(({ from, to }) => range.from < to && from < range.to);
  return prefixes.some(({ from, to }) => from <= range.from && range.to <= to);
}

function rangesOf({ action, revoked }: CallRecord): readonly KeyRange[] {
  if (revoked === undefined) return action.op === undefined ? [] : rangesOfOp(action.op);
  const known = revoked.keys.map((from) => ({ from, to: `${from}\0`, single: true }));
  return revoked.count > known.length ? [...known, ALL_KEYS] : known;
}

function rangesOfOp(op: KeyOp): readonly KeyRange[] {
  if (op.op !== "txn") return [op.range];
  return op.compare.concat(op.success.flatMap(rangesOfOp), op.failure.flatMap(rangesOfOp));
}

/** Converts a parsed `--audit-policy` file to rules, and warns about rules that can never take effect. */
import { AUDIT_OUTCOMES, type AuditRule, methodsMatching } from "@quorate/api";
import { quote } from "@quorate/flags";
import type { FileNode } from "../config/file/tree.ts";
import { prefixOf, userOf } from "./conditions.ts";
import { type RuleFormat, type RuleNote, type RuleSet, warningAt } from "./rule-set.ts";
import { choiceOf, fieldsOf, itemsOf, RuleError, rootFieldsOf, textOf, valuesOf, wordsOf } from "./rule-tree.ts";

const RULE_KEYS = ["action", "user", "method", "prefix", "outcome"] as const;
/** The records of these methods can have keys. */
const WITH_KEYS =
  /^(?:KV\.(?!Compact)|Watch\.|Lock\.|Election\.|Lease\.LeaseRevoke|Member\.(?:ExpireLease|DeleteKeys))/;

export const POLICY_FORMAT: RuleFormat<AuditRule> = {
  title: "the audit policy",
  read: readPolicy,
  mayWeaken: (before, after) => !onlyAddsRecords(before, after),
  describe: (rules) => ({ rules: rules.length }),
};

export function readPolicy(root: FileNode | undefined): RuleSet<AuditRule> {
  const rules: AuditRule[] = [];
  const notes: RuleNote[] = [];
  for (const node of itemsOf(rootFieldsOf(root, "the policy", []).rules, "rules")) {
    const rule = readRule(node, notes);
    const mistake = mistakeOf(rule, rules);
    if (mistake !== undefined) notes.push(warningAt(node, `rule ${rules.length + 1} ${mistake}`));
    rules.push(rule);
  }
  return { rules, notes };
}

function readRule(node: FileNode, notes: RuleNote[]): AuditRule {
  const { action, user, method, prefix, outcome } = fieldsOf(node, "a rule", RULE_KEYS);
  if (action === undefined) throw new RuleError(node, "a rule needs an action: record or drop");
  return {
    action: choiceOf(action, "action", ["record", "drop"]),
    users: user && new Set(valuesOf(user, "user").map((item) => userOf(item, notes))),
    methods: method && new Set(wordsOf(method, "method").flatMap(methodsOf)),
    outcomes: outcome && new Set(wordsOf(outcome, "outcome").map((item) => choiceOf(item, "outcome", AUDIT_OUTCOMES))),
    prefixes: prefix && valuesOf(prefix, "prefix").map((item) => prefixOf(item, notes)),
  };
}

function methodsOf(node: FileNode): string[] {
  const pattern = textOf(node, "method");
  // A gRPC path, such as /etcdserverpb.KV/Put, names a method too.
  const methods = methodsMatching(pattern.replace(/^\/?(?:\w+\.)*(\w+)\//, "$1."));
  if (methods.length === 0)
    throw new RuleError(node, `unknown method ${quote(pattern)}; write a name such as Put, KV.DeleteRange or KV.*`);
  return methods;
}

function mistakeOf(rule: AuditRule, earlier: readonly AuditRule[]): string | undefined {
  const { action, methods, prefixes } = rule;
  const first = earlier.findIndex((other) => covers(other, rule));
  if (first >= 0) return `is hidden by rule ${first + 1}: the first rule that matches decides`;
  if (prefixes === undefined) return undefined;
  if (methods !== undefined && ![...methods].some((method) => WITH_KEYS.test(method)))
    return "never matches: it has a prefix, but its methods have no keys";
  const dropsAll = action === "drop" && prefixes.some(({ from }) => from === "");
  return dropsAll ? "has an empty prefix, so it drops the records of all keys" : undefined;
}

/** Whether `wide` matches everything that `narrow` matches. */
function covers(wide: AuditRule, narrow: AuditRule): boolean {
  return (
    includes(wide.users, narrow.users, Object.is) &&
    includes(wide.methods, narrow.methods, Object.is) &&
    includes(wide.outcomes, narrow.outcomes, Object.is) &&
    includes(wide.prefixes, narrow.prefixes, (outer, inner) => outer.from <= inner.from && inner.to <= outer.to)
  );
}

function includes<T>(
  wide: Iterable<T> | undefined,
  narrow: Iterable<T> | undefined,
  contains: (outer: T, inner: T) => boolean,
): boolean {
  if (wide === undefined || narrow === undefined) return wide === undefined;
  return [...narrow].every((inner) => [...wide].some((outer) => contains(outer, inner)));
}

/** Whether `after` keeps all rules of `before` in their order, and adds only rules with the action `record`. */
function onlyAddsRecords(before: readonly AuditRule[], after: readonly AuditRule[]): boolean {
  let kept = 0;
  for (const rule of after) {
    const old = before[kept];
    if (old?.action === rule.action && covers(old, rule) && covers(rule, old)) kept++;
    else if (rule.action === "drop") return false;
  }
  return kept === before.length;
}

/** Converts the tree of an `--audit-policy` file to rules. */
import { AUDIT_OUTCOMES, type AuditRule, keyFromText, methodsMatching, prefixRange } from "@quorate/api";
import { quote } from "@quorate/flags";
import { choiceOf, fieldsOf, itemsOf, RuleError, textOf } from "../config/file/rule-tree.ts";
import type { FileNode } from "../config/file/tree.ts";

export function readPolicy(root: FileNode | undefined): AuditRule[] {
  return root === undefined ? [] : itemsOf(fieldsOf(root, "the policy", ["rules"]).rules, "rules").map(readRule);
}

function readRule(node: FileNode): AuditRule {
  const fields = fieldsOf(node, "a rule", ["action", "user", "method", "prefix", "outcome"]);
  if (fields.action === undefined) throw new RuleError(node, "a rule needs an action: record or drop");
  const users = valuesOf(fields.user, "user", textOf);
  const methods = valuesOf(fields.method, "method", methodsOf);
  const outcomes = valuesOf(fields.outcome, "outcome", (item, what) => choiceOf(item, what, AUDIT_OUTCOMES));
  return {
    action: choiceOf(fields.action, "action", ["record", "drop"]),
    users: users && new Set(users),
    methods: methods && new Set(methods.flat()),
    outcomes: outcomes && new Set(outcomes),
    prefixes: valuesOf(fields.prefix, "prefix", (item, what) => prefixRange(keyFromText(textOf(item, what)))),
  };
}

/** A condition is one value or a list of them. */
function valuesOf<T>(
  node: FileNode | undefined,
  what: string,
  read: (item: FileNode, what: string) => T,
): T[] | undefined {
  if (node === undefined) return undefined;
  const items = node.kind === "list" ? node.items : [node];
  if (items.length === 0) throw new RuleError(node, `${what} is an empty list, which nothing would match`);
  return items.map((item) => read(item, what));
}

function methodsOf(node: FileNode, what: string): string[] {
  const pattern = textOf(node, what);
  const methods = methodsMatching(pattern);
  if (methods.length === 0) throw new RuleError(node, `unknown method ${quote(pattern)}; write Put, KV.Put or KV.*`);
  return methods;
}

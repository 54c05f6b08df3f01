/**
 * Reads the tree of a rule file, such as the audit policy. Unlike in the configuration file, nothing is ignored: a
 * misspelled key would silently widen its rule. Each function throws a `RuleError`, which `readRuleFile` reports.
 */
import { quote } from "@quorate/flags";
import type { FileNode, FilePlace } from "./tree.ts";

export class RuleError extends Error {
  readonly place: FilePlace;

  constructor(node: FileNode, message: string) {
    super(message);
    this.place = node.place;
  }
}

/** The entries of a map that may have only these keys. @param what names the node in errors, such as "a rule". */
export function fieldsOf<Key extends string>(
  node: FileNode,
  what: string,
  keys: readonly Key[],
): Partial<Record<Key, FileNode>> {
  if (node.kind !== "section") throw new RuleError(node, `${what} must be a map of keys: ${keys.join(", ")}`);
  const fields: Partial<Record<Key, FileNode>> = {};
  for (const [name, value] of node.entries) {
    const key = keys.find((known) => known === name);
    if (key === undefined) throw new RuleError(value, `unknown key ${quote(name)}; ${what} has ${keys.join(", ")}`);
    fields[key] = value;
  }
  return fields;
}

/** The items of a list. It has none if it is absent, or if all of them are commented out. */
export function itemsOf(node: FileNode | undefined, what: string): readonly FileNode[] {
  if (node === undefined || isNull(node)) return [];
  if (node.kind !== "list") throw new RuleError(node, `${what} must be a list`);
  return node.items;
}

/** A value as it is written, so `007` and `no` are names. */
export function textOf(node: FileNode, what: string): string {
  if (node.kind !== "value") throw new RuleError(node, `${what} must be a single value`);
  if (isNull(node)) throw new RuleError(node, `${what} has no value`);
  return node.text;
}

export function choiceOf<Choice extends string>(node: FileNode, what: string, choices: readonly Choice[]): Choice {
  const text = textOf(node, what);
  const choice = choices.find((known) => known === text);
  if (choice === undefined) throw new RuleError(node, `${what} must be ${choices.join(" or ")}, not ${quote(text)}`);
  return choice;
}

export function isNull(node: FileNode): boolean {
  return node.kind === "value" && node.value === null;
}

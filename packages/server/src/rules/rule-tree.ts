/**
 * Helpers for reading a parsed rule file, such as the audit policy. An unknown key is an error here, unlike in the
 * configuration file. If a misspelled condition were ignored, its rule would match more requests than intended. Invalid
 * input causes a `RuleError`, which `readRuleFile` reports.
 */
import { quote } from "@quorate/flags";
import type { FileNode, FilePlace } from "../config/file/tree.ts";

export class RuleError extends Error {
  readonly place: FilePlace;

  constructor(node: FileNode, message: string) {
    super(message);
    this.place = node.place;
  }
}

/**
 * Returns the top-level keys of a rule file. A file that is just a list is read as its `rules`. Keys that begin with
 * `x-` are skipped, since they exist only to hold YAML anchors.
 */
export function rootFieldsOf<Key extends string>(
  root: FileNode | undefined,
  what: string,
  otherKeys: readonly Key[],
): Partial<Record<Key | "rules", FileNode>> {
  if (root === undefined) return {};
  const keys = [...otherKeys, "rules" as const];
  if (root.kind === "value") return fieldsOf(root, what, keys);
  const all = root.kind === "list" ? [["rules", root] as const] : [...root.entries];
  const entries = new Map(all.filter(([name]) => !name.startsWith("x-")));
  return fieldsOf({ kind: "section", place: root.place, entries, replaced: [] }, what, keys);
}

/**
 * The entries of a map that may have only these keys.
 * @param what names the node in errors, such as "a rule".
 */
export function fieldsOf<Key extends string>(
  node: FileNode,
  what: string,
  keys: readonly Key[],
): Partial<Record<Key, FileNode>> {
  if (node.kind !== "section") throw new RuleError(node, `${what} must be a map of keys: ${keys.join(", ")}`);
  const fields: Partial<Record<Key, FileNode>> = {};
  for (const [name, value] of node.entries) {
    const key = keys.find((known) => known === name) ?? keys.find((known) => isSpellingOf(known, name));
    if (key === undefined) throw new RuleError(value, `unknown key ${quote(name)}; ${what} has ${keys.join(", ")}`);
    if (fields[key] !== undefined) throw new RuleError(value, `${key} is given twice`);
    fields[key] = value;
  }
  return fields;
}

/** Returns the items of a list. An absent list or `{}` is empty, and an item that is commented out is skipped. */
export function itemsOf(node: FileNode | undefined, what: string): readonly FileNode[] {
  if (node === undefined || isNull(node) || (node.kind === "section" && node.entries.size === 0)) return [];
  if (node.kind !== "list") throw new RuleError(node, `${what} must be a list: begin each item with "- "`);
  return node.items.filter((item) => !isNull(item));
}

/** Returns a rule condition's value or list of values. An empty list could mean all or nothing, so it is refused. */
export function valuesOf(node: FileNode | undefined, what: string): readonly FileNode[] {
  if (node?.kind !== "list") return node === undefined ? [] : [node];
  if (node.items.length === 0) throw new RuleError(node, `${what} is an empty list; remove it, or the whole rule`);
  return node.items;
}

/** Like `valuesOf`, but also splits each value at commas and spaces. Use it for values that cannot contain either. */
export function wordsOf(node: FileNode | undefined, what: string): readonly FileNode[] {
  return valuesOf(node, what).flatMap((item) => {
    const words = textOf(item, what).match(/[^\s,]+/g);
    if (words === null) throw new RuleError(item, `${what} has no value`);
    return words.map((text): FileNode => ({ kind: "value", place: item.place, text, value: text }));
  });
}

/** Returns a value exactly as it is written, so that `007` and `no` stay strings. */
export function textOf(node: FileNode, what: string): string {
  if (node.kind !== "value") throw new RuleError(node, `${what} must be a single value`);
  if (isNull(node)) throw new RuleError(node, `${what} has no value`);
  return node.text;
}

export function choiceOf<Choice extends string>(node: FileNode, what: string, choices: readonly Choice[]): Choice {
  const text = textOf(node, what);
  const choice = choices.find((known) => isSpellingOf(known, text));
  if (choice === undefined) throw new RuleError(node, `${what} must be ${choices.join(" or ")}, not ${quote(text)}`);
  return choice;
}

/** Case, separators and the plural do not matter: `maxKeys` is `max-keys`, and `users` is `user`. */
function isSpellingOf(known: string, written: string): boolean {
  const [a, b] = [lettersOf(known), lettersOf(written)];
  return a === b || pluralOf(a) === b || a === pluralOf(b);
}

function lettersOf(word: string): string {
  return word.toLowerCase().replaceAll(/[-_\s]/g, "");
}

function pluralOf(word: string): string {
  return /[sx]$/.test(word) ? `${word}es` : `${word}s`;
}

export function isNull(node: FileNode): boolean {
  return node.kind === "value" && node.value === null;
}

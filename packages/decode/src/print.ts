/**
 * Prints a Tree as YAML-like text with one field per line, or converts it to JSON. Different strings must look
 * different, so a string is quoted and escaped if it has an invisible character or could be mistaken for another type.
 */
import type { Tree } from "./tree.ts";

export type PrintOptions = {
  readonly showsSecrets?: boolean;
  /** In a diff, the paths of the hidden Secret fields whose values differ. They are printed as "(hidden, changed)". */
  readonly changed?: ReadonlySet<string>;
};

const HIDDEN = "(hidden)";
const HIDDEN_CHANGED = "(hidden, changed)";
const INDENT = "  ";
const HEX_LINE_BYTES = 32;
const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;
const AMBIGUOUS = /^$|^[ "'|(<[{#-]|[ :]$|: | #|^(true|false|null|undefined|NaN|Infinity|simple\(.*|0x\w*|[\d.+e-]+)$/;
/**
 * Matches leading or trailing whitespace that a multi-line block would hide. A string that matches is quoted instead.
 */
const NOT_IN_BLOCK = /^\s|[ \t](\n|$)|\n\n$/;

export function textOfTree(tree: Tree, options: PrintOptions = {}): string {
  if (tree.kind === "secret" && options.showsSecrets === true) return textOfTree(tree.tree, options);
  // A tree that is just one string comes from a text value, such as a compressed file. Print it unchanged.
  if (tree.kind === "text") return tree.text;
  const lines: string[] = [];
  print(tree, { lead: "", indent: "" }, { ...options, lines });
  return `${lines.join("\n")}\n`;
}

/**
 * Converts a tree to a value for `JSON.stringify`. Bytes become hexadecimal, and a number that JavaScript would round
 * becomes a string.
 */
export function jsonOfTree(tree: Tree, options: PrintOptions = {}): unknown {
  switch (tree.kind) {
    case "text":
      return tree.text;
    case "literal":
      return /^(true|false|null|-?\d{1,15}(\.\d+)?)$/.test(tree.text) ? JSON.parse(tree.text) : tree.text;
    case "bytes":
      return `0x${tree.bytes.toHex()}`;
    case "list":
      return tree.items.map((item) => jsonOfTree(item, options));
    case "map":
      return Object.fromEntries(tree.entries.map(([name, field]) => [name, jsonOfTree(field, options)]));
    case "secret":
      return options.showsSecrets === true ? jsonOfTree(tree.tree, options) : HIDDEN;
  }
}

/**
 * The prefixes of a subtree's lines. `lead` goes before the first line, and may contain list dashes or a field name.
 * `indent` goes before every other line.
 */
type Place = { readonly lead: string; readonly indent: string };
type Printer = PrintOptions & { readonly lines: string[] };

function print(tree: Tree, place: Place, printer: Printer): void {
  const { lead, indent } = place;
  const line = (value: string): void => void printer.lines.push(lead + value);
  const block = (head: string, body: readonly string[]): void => {
    line(head);
    for (const one of body) printer.lines.push(one === "" ? "" : indent + one);
  };
  switch (tree.kind) {
    case "literal":
      return line(tree.text);
    case "text":
      if (!isBlock(tree.text)) return line(quotedIfNeeded(tree.text, AMBIGUOUS));
      return block(tree.text.endsWith("\n") ? "|" : "|-", tree.text.replace(/\n$/, "").split("\n"));
    case "bytes":
      if (tree.bytes.length <= HEX_LINE_BYTES) return line(`0x${tree.bytes.toHex()}`);
      return block(`(${tree.bytes.length} bytes)`, hexLines(tree.bytes));
    case "secret":
      if (printer.showsSecrets === true) return print(tree.tree, place, printer);
      return line(printer.changed?.has(tree.path) === true ? HIDDEN_CHANGED : HIDDEN);
    case "list":
      if (tree.items.length === 0) return line("[]");
      return printChildren(
        Array.from(tree.items, (item) => ["- ", item]),
        place,
        printer,
      );
    case "map":
      if (tree.entries.length === 0) return line("{}");
      return printChildren(
        Array.from(tree.entries, ([name, field]) => [`${nameOf(name)}: `, field]),
        place,
        printer,
      );
  }
}

function printChildren(
  children: readonly (readonly [string, Tree])[],
  { lead, indent }: Place,
  printer: Printer,
): void {
  // After a field name the children start on a new line. After a list dash the first child stays on the same line.
  const isAfterName = lead.endsWith(": ");
  if (isAfterName) printer.lines.push(lead.trimEnd());
  children.forEach(([mark, child], i) => {
    print(child, { lead: (i === 0 && !isAfterName ? lead : indent) + mark, indent: indent + INDENT }, printer);
  });
}

function isBlock(value: string): boolean {
  // Every line of a YAML block string is indented, so a string of many short lines would grow too much. Quote it
  // instead.
  const breaks = value.split("\n").length - 1;
  if (breaks === 0 || breaks > 16 + value.length / 8) return false;
  return !NOT_IN_BLOCK.test(value) && value.replace(/[\n\t]/g, "").search(INVISIBLE) < 0;
}

function nameOf(name: string): string {
  return quotedIfNeeded(name, /^$|^[ "'-]|[ :]$|: /);
}

function quotedIfNeeded(value: string, ambiguous: RegExp): string {
  const isVisible = value.search(INVISIBLE) < 0;
  if (isVisible && !ambiguous.test(value)) return value;
  // Use single quotes, so that a string which contains JSON needs no escapes.
  if (isVisible && value.includes('"') && !value.includes("'")) return `'${value}'`;
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replace(INVISIBLE, (character) => character.split("").map(escaped).join(""));
}

function hexLines(bytes: Uint8Array): string[] {
  const length = Math.ceil(bytes.length / HEX_LINE_BYTES);
  return Array.from({ length }, (_, i) => bytes.subarray(i * HEX_LINE_BYTES, (i + 1) * HEX_LINE_BYTES).toHex());
}

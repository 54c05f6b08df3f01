/**
 * Reads the users and prefixes of a rule. Any text is a valid user name or key. So a value that looks like a mistake
 * causes a warning, but is still used as written.
 */
import { keyFromText, prefixRange } from "@quorate/api";
import { printable, quote } from "@quorate/flags";
import type { KeyRange } from "@quorate/mvcc";
import type { FileNode } from "../config/file/tree.ts";
import { type RuleNote, warningAt } from "./rule-set.ts";
import { textOf } from "./rule-tree.ts";

type Mistake = readonly [pattern: RegExp, explanation: string];

const ANY_TEXT: readonly Mistake[] = [
  [/\$[{(A-Z]|\{\{|<no value>|<nil>|%!\w\(/, "looks like a template variable that was not filled in"],
  [/\*|^\^/, "is taken literally: there are no wildcards or regular expressions"],
  [/^\s|\s$|[\u00a0\p{Cf}]/u, "has a surrounding space, a line break or an invisible character"],
  [/^["'`\u2018-\u201e].*["'`\u2018-\u201e]$/, "includes its quotation marks"],
  [/^\[.*\]$|[,;\s]\/|\/[,;]|\n/, "is one value; write a list as [a, b]"],
];

const MISTAKES: Readonly<Record<"user" | "prefix", readonly Mistake[]>> = {
  user: [
    ...ANY_TEXT,
    [/^$/, "matches only callers without a name; leave it out to match everybody"],
    [/^\/?CN ?=/, "is a certificate's subject; write only the common name"],
    [/,/, "is one value; write a list as [a, b]"],
  ],
  prefix: [...ANY_TEXT, [/(?<!:)\/\//, "has two slashes in a row, as an empty template variable leaves them"]],
};

export function userOf(node: FileNode, notes: RuleNote[]): string {
  return checkedText(node, "user", notes);
}

export function prefixOf(node: FileNode, notes: RuleNote[]): KeyRange {
  if (node.kind === "value" && node.hasByteEscape === true)
    notes.push(warningAt(node, "in double quotes, \\x80 to \\xff are characters of two bytes; use single quotes"));
  return prefixRange(keyFromText(checkedText(node, "prefix", notes)));
}

function checkedText(node: FileNode, kind: keyof typeof MISTAKES, notes: RuleNote[]): string {
  const text = textOf(node, kind);
  const [, explanation] = MISTAKES[kind].find(([pattern]) => pattern.test(text)) ?? [];
  if (explanation === undefined) notes.push({ kind, line: node.place.line, text });
  else notes.push(warningAt(node, `${kind} ${printable(quote(text))} ${explanation}`));
  return text;
}

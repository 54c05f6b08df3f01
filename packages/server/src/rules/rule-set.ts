/** What the limits and the audit policy have in common: a file of rules, with notes from which warnings are made. */
import type { FileNode } from "../config/file/tree.ts";

/**
 * A `warning` note is always reported. A `user` or `prefix` note is first checked against the cluster's users or keys.
 */
export type RuleNote = { readonly kind: "warning" | "user" | "prefix"; readonly line: number; readonly text: string };

export type RuleSet<Rule> = { readonly rules: readonly Rule[]; readonly notes: readonly RuleNote[] };

export type RuleSource<Rule> = {
  readonly file: string;
  /** The last valid content. A reload replaces it, so the restart for a repair does not depend on the file. */
  loaded: RuleSet<Rule>;
};

/** Converts the tree with the functions of rule-tree.ts. The root is undefined if the file has only comments. */
export type RuleReader<Rule> = (root: FileNode | undefined) => RuleSet<Rule>;

export type RuleFormat<Rule> = {
  /** Names the file in the log, such as "the limits". */
  readonly title: string;
  readonly read: RuleReader<Rule>;
  /** Whether a change weakens the rules, so that applying it from a half-written file would do harm. */
  readonly mayWeaken: (before: readonly Rule[], after: readonly Rule[]) => boolean;
  /** Returns the fields of the log line for a load. */
  readonly describe: (rules: readonly Rule[]) => Readonly<Record<string, number>>;
};

export function warningAt({ place }: FileNode, text: string): RuleNote {
  return { kind: "warning", line: place.line, text };
}

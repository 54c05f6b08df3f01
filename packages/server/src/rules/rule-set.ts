/** The types that the limits file and the audit policy file share. */
import type { FileNode } from "../config/file/tree.ts";

/**
 * A note about one line of a rule file. A `warning` note is always reported. A `user` or `prefix` note is first
 * compared with the cluster's users or keys, and is reported only if it looks like a mistake.
 */
export type RuleNote = { readonly kind: "warning" | "user" | "prefix"; readonly line: number; readonly text: string };

export type RuleSet<Rule> = { readonly rules: readonly Rule[]; readonly notes: readonly RuleNote[] };

export type RuleSource<Rule> = {
  readonly file: string;
  /**
   * The file's last valid rules. A server that reopens after a repair uses these, in case the file is invalid by then.
   */
  loaded: RuleSet<Rule>;
};

/** Converts a parsed YAML file to rules. `root` is undefined if the file has only comments. */
export type RuleReader<Rule> = (root: FileNode | undefined) => RuleSet<Rule>;

export type RuleFormat<Rule> = {
  /** Names the file in the log, such as "the limits". */
  readonly title: string;
  readonly read: RuleReader<Rule>;
  /** Whether a change weakens the rules, so that applying it from a half-written file would do harm. */
  readonly mayWeaken: (before: readonly Rule[], after: readonly Rule[]) => boolean;
  /** Returns the fields that are logged when the rules are loaded. */
  readonly describe: (rules: readonly Rule[]) => Readonly<Record<string, number>>;
};

export function warningAt({ place }: FileNode, text: string): RuleNote {
  return { kind: "warning", line: place.line, text };
}

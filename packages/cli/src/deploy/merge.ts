/**
 * Updates a generated file without losing the operator's edits. We cannot simply skip edited files: even if the
 * operator has added a setting, the file must still get the new address of a replaced machine. So this is a three-way
 * merge. It compares the new text with the text generated last time, and applies only the differences to the file. If
 * the operator has changed the same part, the operator's version wins.
 */
import { problemOf, statementsOf, variablesOf } from "./env-file.ts";

export type Versions = {
  /** The text that was generated last time. It is undefined if the file was not generated. */
  readonly base: string | undefined;
  readonly current: string;
  readonly next: string;
};

/** The result of a merge. `conflicts` names the parts that both the operator and the generator have changed. */
export type Merged = { readonly text: string; readonly conflicts: readonly string[] };
export type Merge = (versions: Versions) => Merged;

export function mergeWhole({ base, current, next }: Versions): Merged {
  if (current === base || current === next) return { text: next, conflicts: [] };
  return { text: current, conflicts: next === base ? [] : ["the text"] };
}

/** Merges lines of the form `NAME=VALUE`, one variable at a time. */
export function mergeVariables({ base = "", current, next }: Versions): Merged {
  if (current === base) return { text: next, conflicts: [] };
  const edited = changedVariables(base, current);
  const different = changedVariables(current, next);
  const pending = changedVariables(base, next).filter((name) => different.includes(name));
  let text = current;
  for (const name of pending) if (!edited.includes(name)) text = copyVariable(name, next, text);
  return { text, conflicts: pending.filter((name) => edited.includes(name)) };
}

function copyVariable(name: string, from: string, to: string): string {
  const replacement = statementsOf(from).findLast((one) => one.name === name)?.text ?? "";
  const merged = statementsOf(to).map((one) => (one.name === name ? replacement : one.text));
  return merged.join("") + (variablesOf(to).has(name) ? "" : replacement);
}

/** Returns the names of the variables that were added, removed or given another value. */
export function changedVariables(before: string, after: string): string[] {
  const [old, now] = [meaningsOf(before), meaningsOf(after)];
  return [...new Set([...old.keys(), ...now.keys()])].filter((name) => old.get(name) !== now.get(name));
}

/** Correcting a faulty line counts as a change, even if its value stays the same. */
function meaningsOf(text: string): Map<string, string> {
  return new Map(
    statementsOf(text).flatMap((one) => (one.name === undefined ? [] : [[one.name, `${problemOf(one)}:${one.value}`]])),
  );
}

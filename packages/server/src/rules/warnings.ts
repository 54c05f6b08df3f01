/** Produces the warnings for a rule file, partly by comparing its users and prefixes with those of the cluster. */
import { keyFromText, prefixRange } from "@quorate/api";
import { quote } from "@quorate/flags";
import type { Machine } from "@quorate/machine";
import type { RuleNote, RuleSource } from "./rule-set.ts";

/** Warnings are limited, because a generated file may have the same mistake in every rule. */
const MAX_WARNINGS = 20;

export type ClusterFacts = Pick<Machine["parts"], "auth" | "store"> & {
  /** The member has --client-cert-auth. */
  readonly takesCommonNames: boolean;
};

/** Each warning begins with the file and the line. */
export function warningsOf({ file, loaded }: RuleSource<unknown>, facts: ClusterFacts): string[] {
  const warnings = new Set<string>();
  for (const note of loaded.notes) {
    const warning = warningOf(note, facts);
    if (warning === undefined) continue;
    if (warnings.size === MAX_WARNINGS) return [...warnings, `${file}: further warnings are left out`];
    warnings.add(`${file}:${note.line}: ${warning}`);
  }
  return [...warnings];
}

function warningOf({ kind, text }: RuleNote, facts: ClusterFacts): string | undefined {
  if (kind === "warning") return text;
  const problem = kind === "user" ? userProblem(text, facts) : prefixProblem(text, facts);
  return problem && `${kind} ${quote(text)} ${problem}`;
}

function userProblem(name: string, { auth, takesCommonNames }: ClusterFacts): string | undefined {
  if (!auth.isEnabled)
    return takesCommonNames ? undefined : "matches nobody: auth is disabled, and --client-cert-auth is not set";
  if (auth.user(name) !== undefined) return undefined;
  return auth.role(name) === undefined ? "does not exist" : "does not exist; that is the name of a role";
}

/** Returns a warning if a prefix looks mistyped. Having no keys is suspicious only if a similar prefix has keys. */
function prefixProblem(prefix: string, { store }: ClusterFacts): string | undefined {
  if (prefix === "" || prefix === "/") return undefined;
  const count = (text: string): number => store.index.countNow(prefixRange(keyFromText(text)), store.currentRev) ?? 0;
  const keys = count(prefix);
  if (keys === 0) {
    const similar = [prefix.startsWith("/") ? prefix.slice(1) : `/${prefix}`, prefix.toLowerCase()];
    const meant = similar.find((other) => count(other) > 0);
    return meant && `has no keys, but ${quote(meant)} has`;
  }
  const inFolder = prefix.endsWith("/") ? 0 : count(`${prefix}/`);
  return inFolder > 0 && inFolder < keys ? `also matches keys outside ${quote(`${prefix}/`)}` : undefined;
}

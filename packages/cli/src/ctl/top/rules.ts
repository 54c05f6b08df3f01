/** Adds up how often each rule of --limits and --audit-policy has matched. Members may have different rule files. */
import type { LoadMember, RuleCounts, RuleFileReport } from "@quorate/proto";

export type RuleTotal = RuleCounts & { readonly members: readonly string[] };

export type RuleSummary = {
  readonly limits: readonly RuleTotal[];
  readonly auditPolicy: readonly RuleTotal[];
  readonly warnings: readonly { readonly text: string; readonly members: readonly string[] }[];
};

type MemberFile = RuleFileReport & { readonly member: string };

export function summarizeRules(members: readonly LoadMember[]): RuleSummary {
  const filesOf = (kind: "limits" | "auditPolicy"): MemberFile[] =>
    members.flatMap(({ name, load }) => (load?.[kind] === undefined ? [] : [{ ...load[kind], member: name }]));
  const [limits, policies] = [filesOf("limits"), filesOf("auditPolicy")];
  return { limits: totalsOf(limits), auditPolicy: totalsOf(policies), warnings: warningsOf([...limits, ...policies]) };
}

function totalsOf(files: readonly MemberFile[]): RuleTotal[] {
  const totals = new Map<string, RuleTotal>();
  for (const { member, rules } of files) {
    for (const rule of rules) {
      const id = `${rule.action} ${rule.name}`;
      const { matched = 0, delayed = 0, refused = 0, members = [] } = totals.get(id) ?? {};
      totals.set(id, {
        ...rule,
        matched: matched + rule.matched,
        delayed: delayed + rule.delayed,
        refused: refused + rule.refused,
        members: [...members, member],
      });
    }
  }
  return [...totals.values()];
}

/** Collects the warnings about rule files. Failed reloads come first, as a terminal may show only the first rows. */
function warningsOf(files: readonly MemberFile[]): RuleSummary["warnings"] {
  const byText = new Map<string, readonly string[]>();
  const add = (text: string, member: string): void => void byText.set(text, [...(byText.get(text) ?? []), member]);
  for (const { member, error } of files) if (error !== "") add(`not reloaded: ${error}`, member);
  for (const { member, warnings } of files) for (const text of warnings) add(text, member);
  return Array.from(byText, ([text, members]) => ({ text, members }));
}

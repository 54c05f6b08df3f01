/** Checks whether Quorate accepts the flags that the etcd members were started with, as far as they are visible. */
import { FLAGS, parseCommandLine } from "@quorate/server";
import { type ClusterView, type ReachableMember, reachableIn } from "./cluster-view.ts";
import { about, type Finding, listed, type Mark, nameOf, sanitize } from "./finding.ts";

type Remark = { readonly mark: Mark; readonly text: string };

/** A finding that applies to several members is reported once. */
export function checkFlags(cluster: ClusterView): Finding[] {
  const members = reachableIn(cluster).filter(({ http }) => http.isQuorate !== true);
  const names = new Map<string, string[]>();
  const remarks = new Map<string, Remark>();
  for (const member of members) {
    for (const remark of remarksOn(member)) {
      remarks.set(remark.text, remark);
      names.set(remark.text, [...(names.get(remark.text) ?? []), nameOf(member.member)]);
    }
  }
  const report = about("flags");
  if (remarks.size === 0 && members.length > 0) return [report.ok("Quorate accepts all visible flags")];
  return [...remarks.values()].map(({ mark, text }) => report[mark](`${listed(names.get(text) ?? [])}: ${text}`));
}

function remarksOn({ http }: ReachableMember): Remark[] {
  const { flags } = http;
  if (flags === undefined) return [{ mark: "look", text: "not visible to clients" }];
  if (flags.length === 0) return [{ mark: "look", text: "settings are in ETCD_ variables, which Quorate reads too" }];
  const line = parseCommandLine(flags);
  if (line.kind === "problem") return [{ mark: "stop", text: sanitize(line.problem) }];
  if (line.kind === "help") return [];
  const remarks: Remark[] = [];
  const { values } = line;
  if (values.text("config-file") !== "") {
    const file = sanitize(values.text("config-file"));
    remarks.push({ mark: "look", text: `settings are in ${file}, which Quorate reads too` });
  }
  for (const spec of FLAGS) {
    if (values.isDefault(spec.name)) continue;
    if (spec.unsupported !== undefined)
      remarks.push({ mark: "stop", text: `remove --${spec.name}: ${spec.unsupported}` });
    else if (spec.noEffect !== undefined)
      remarks.push({ mark: "look", text: `--${spec.name} has no effect: ${spec.noEffect}` });
  }
  return remarks;
}

/** What Quorate would say to the flags that members of etcd were started with, as far as they show them. */
import { FLAGS, FlagValues, parseCommandLine } from "@quorate/server";
import { about, type Finding, type Mark } from "./finding.ts";
import { type ClusterView, type Present, presentIn } from "./observations.ts";
import { listed, nameOf, shown } from "./words.ts";

type Remark = { readonly mark: Mark; readonly text: string };

/** What holds for several members is said once. */
export function judgeFlags(cluster: ClusterView): Finding[] {
  const members = presentIn(cluster).filter(({ pages }) => pages.isQuorate !== true);
  const names = new Map<string, string[]>();
  const remarks = new Map<string, Remark>();
  for (const member of members) {
    for (const remark of remarksOn(member)) {
      remarks.set(remark.text, remark);
      names.set(remark.text, [...(names.get(remark.text) ?? []), nameOf(member.member)]);
    }
  }
  const say = about("flags");
  if (remarks.size === 0 && members.length > 0) return [say.ok("Quorate takes all that the members show")];
  return [...remarks.values()].map(({ mark, text }) => say[mark](`${listed(names.get(text) ?? [])}: ${text}`));
}

function remarksOn({ pages }: Present): Remark[] {
  const { flags } = pages;
  if (flags === undefined) return [{ mark: "look", text: "they cannot be seen from here" }];
  if (flags.length === 0) return [{ mark: "look", text: "settings are in ETCD_ variables, which Quorate reads too" }];
  const line = parseCommandLine(flags);
  if (line.kind === "problem") return [{ mark: "stop", text: shown(line.problem) }];
  if (line.kind === "help") return [];
  const remarks: Remark[] = [];
  if (line.configFile !== "") {
    remarks.push({ mark: "look", text: `settings are in ${shown(line.configFile)}, which Quorate reads too` });
  }
  const values = new FlagValues();
  for (const { spec, value } of line.settings) values.set(spec, value);
  for (const spec of FLAGS) {
    if (values.isDefault(spec)) continue;
    if (spec.refused !== undefined) remarks.push({ mark: "stop", text: `without --${spec.name}: ${spec.refused}` });
    else if (spec.idle !== undefined)
      remarks.push({ mark: "look", text: `--${spec.name} has no effect: ${spec.idle}` });
  }
  return remarks;
}

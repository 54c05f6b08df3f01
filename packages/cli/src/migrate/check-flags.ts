/** Checks whether Quorate accepts the flags that the etcd members were started with, as far as they are visible. */
import { type FlagValues, RESTRICTIONS, termsOf } from "@quorate/flags";
import { droppedRestrictions, FLAGS, fileKeyOf, parseCommandLine } from "@quorate/server";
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
  if (line.kind === "problem") return [{ mark: "stop", text: sanitize(line.problem.split("\n")[0]!) }];
  if (line.kind === "help") return [];
  const remarks: Remark[] = [];
  const { values } = line;
  if (values.text("config-file") !== "") {
    const file = sanitize(values.text("config-file"));
    remarks.push({ mark: "look", text: `settings are in ${file}, which Quorate reads too` }, ...besideFile(values));
  } else {
    remarks.push(...withoutEffect(values));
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

/** Reports the restrictions of certificates beside --config-file. We cannot see whether the file repeats them. */
function besideFile(values: FlagValues): Remark[] {
  const given = Object.values(RESTRICTIONS)
    .flat()
    .filter((flag) => termsOf(values.get(flag)).length > 0);
  return given.map((flag) => ({
    mark: "look",
    text: `etcd ignores --${flag} beside --config-file, and Quorate starts only if the file has the same ${fileKeyOf(flag)}`,
  }));
}

/**
 * Reports the restrictions of certificates that have no effect. A missing URL or file may be set in a variable, which
 * we cannot see. So only visible URLs without TLS stop the migration.
 */
function withoutEffect(values: FlagValues): Remark[] {
  return droppedRestrictions(values).map(({ cause, listenFlag, problem }) =>
    cause === "no-tls" && values.isGiven(listenFlag)
      ? { mark: "stop", text: `Quorate will not start: ${problem}` }
      : { mark: "look", text: `Quorate will not start, unless ETCD_ variables set what is missing: ${problem}` },
  );
}

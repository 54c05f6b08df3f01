/** What was found out about a cluster, put together: for people, and as JSON for programs. */
import type { CheckRequest } from "./command.ts";
import { bytesInUse, MAX_COPIED_BYTES } from "./costs.ts";
import type { Finding, Mark } from "./finding.ts";
import { judgeData, judgeDisk } from "./judge-data.ts";
import { judgeFlags } from "./judge-flags.ts";
import { judgeMembers } from "./judge-members.ts";
import type { ClusterView, Seen } from "./observations.ts";
import { type Direction, directionOf, type Step, stepsFor } from "./steps.ts";
import { counted, listed, nameOf, shown } from "./words.ts";

export type Report = {
  readonly canGo: boolean;
  readonly direction: Direction;
  /** "3 members. etcd: m1 and m2; Quorate: m3" */
  readonly members: string;
  readonly findings: readonly Finding[];
  /** None where something must be mended first. */
  readonly steps: readonly Step[];
};

type Wishes = Pick<CheckRequest, "isBack" | "variables">;

export function reportOn(cluster: ClusterView, { isBack, variables }: Wishes): Report {
  const direction = directionOf(cluster, isBack);
  const findings = [...judgeMembers(cluster), ...judgeData(cluster)];
  const isCopied = bytesInUse(cluster) <= MAX_COPIED_BYTES;
  if (direction === "to-quorate" || !isCopied) findings.push(judgeDisk(cluster));
  if (direction === "to-quorate") findings.push(...judgeFlags(cluster));
  const canGo = findings.every(({ mark }) => mark !== "stop");
  const steps = canGo ? stepsFor(cluster, direction, variables) : [];
  const safeFindings = findings.map((finding) => ({ ...finding, text: shown(finding.text) }));
  return { canGo, direction, members: describeMembers(cluster), findings: safeFindings, steps };
}

function describeMembers(cluster: ClusterView): string {
  const programs = new Map<string, string[]>();
  for (const { member, seen } of cluster.members) {
    const program = "fault" in seen ? "no answer" : programOf(seen.value);
    programs.set(program, [...(programs.get(program) ?? []), nameOf(member)]);
  }
  const groups = Array.from(programs, ([program, names]) => `${program}: ${listed(names)}`);
  return `${counted(cluster.members.length, "member")}. ${groups.join("; ")}`;
}

/** Only their pages tell, and these may be served elsewhere. */
function programOf({ pages: { isQuorate } }: Seen): string {
  if (isQuorate === undefined) return "etcd or Quorate";
  return isQuorate ? "Quorate" : "etcd";
}

export function formatReport(report: Report, format: CheckRequest["format"]): string {
  return format === "json" ? `${JSON.stringify(report)}\n` : textOf(report);
}

function textOf({ canGo, direction, members, findings, steps }: Report): string {
  const width = Math.max(...findings.map(({ about }) => about.length));
  const lines = findings.map(({ mark, about, text }) => `${mark.padEnd(4)}  ${about.padEnd(width)}  ${text}\n`);
  const commands = steps.map(({ title, commands }) => `# ${title}\n${commands.map((line) => `${line}\n`).join("")}`);
  const how =
    "Start each member as it was started before: the same user, the same ETCD_ variables, the same service manager.\n";
  const way = direction === "to-quorate" ? "to Quorate" : "back to etcd";
  const marked = (mark: Mark): Finding[] => findings.filter((finding) => finding.mark === mark);
  const stops = marked("stop").map(({ about, text }) => `  ${about}: ${text}\n`);
  const looks = [...new Set(marked("look").map(({ about }) => about))];
  const look = looks.length === 0 ? "" : ` Look at ${listed(looks)} above.`;
  const verdict = canGo
    ? `This cluster can change ${way}.${look}\n`
    : `This cluster cannot change ${way} yet. Mend this first:\n${stops.join("")}`;
  return [`${members}\n`, lines.join(""), ...(canGo ? [how] : []), ...commands, verdict].join("\n");
}

/** Runs the checks, and formats the report as text or JSON. */

import { counted } from "../ctl/text.ts";
import { checkData, checkDisk } from "./check-data.ts";
import { checkFlags } from "./check-flags.ts";
import { checkMembers } from "./check-members.ts";
import { checkTls } from "./check-tls.ts";
import type { ClusterView, MemberState } from "./cluster-view.ts";
import type { CheckRequest } from "./command.ts";
import { bytesInUse, MAX_COPIED_BYTES } from "./costs.ts";
import { about, type Finding, listed, type Mark, nameOf, sanitize } from "./finding.ts";
import { type Direction, directionOf, type Step, stepsFor } from "./steps.ts";

export type Report = {
  readonly canGo: boolean;
  readonly direction: Direction;
  /** A summary of the members, such as "3 members. etcd: m1 and m2; Quorate: m3". */
  readonly members: string;
  readonly findings: readonly Finding[];
  /** Empty if something must be fixed first. */
  readonly steps: readonly Step[];
};

type ReportOptions = Pick<CheckRequest, "isBack" | "variables" | "user" | "token">;

/** This step comes first after a check with a token, because the printed commands never contain that token. */
const LOG_IN: Step = {
  title: "Here: export ETCDCTL_USER and ETCDCTL_PASSWORD. With etcdctl 3.7, ETCDCTL_AUTH_JWT_TOKEN works instead",
  commands: [],
};

const IGNORED_TOKEN = about("login").look(
  "the token was ignored, because a user is also set: give only one of --user and --auth-jwt-token",
);

export function reportOn(cluster: ClusterView, { isBack, variables, user, token }: ReportOptions): Report {
  const direction = directionOf(cluster, isBack);
  const findings = [...checkMembers(cluster), ...checkData(cluster)];
  if (user !== undefined && token !== undefined) findings.push(IGNORED_TOKEN);
  const isCopied = bytesInUse(cluster) <= MAX_COPIED_BYTES;
  if (direction === "to-quorate" || !isCopied) findings.push(checkDisk(cluster));
  if (direction === "to-quorate") findings.push(...checkFlags(cluster), ...checkTls(cluster));
  const canGo = findings.every(({ mark }) => mark !== "stop");
  const steps = canGo ? [...stepsFor(cluster, direction, variables)] : [];
  if (steps.length > 0 && user === undefined && token !== undefined) steps.unshift(LOG_IN);
  const safeFindings = findings.map((finding) => ({ ...finding, text: sanitize(finding.text) }));
  return { canGo, direction, members: describeMembers(cluster), findings: safeFindings, steps };
}

function describeMembers(cluster: ClusterView): string {
  const programs = new Map<string, string[]>();
  for (const { member, seen } of cluster.members) {
    const program = "error" in seen ? "unreachable" : programOf(seen.value);
    programs.set(program, [...(programs.get(program) ?? []), nameOf(member)]);
  }
  const groups = Array.from(programs, ([program, names]) => `${program}: ${listed(names)}`);
  return `${counted(cluster.members.length, "member")}. ${groups.join("; ")}`;
}

/** Says whether a member runs etcd or Quorate. The answer is unknown if the client port does not serve /metrics. */
function programOf({ http: { isQuorate } }: MemberState): string {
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
    "Start each member as it was started before: the same user, the same ETCD_ variables, the same service manager.\n" +
    "Under systemd, stop the unit that runs the member now, whatever its name, and put the new command into it.\n";
  const way = direction === "to-quorate" ? "to Quorate" : "back to etcd";
  const marked = (mark: Mark): Finding[] => findings.filter((finding) => finding.mark === mark);
  const stops = marked("stop").map(({ about, text }) => `  ${about}: ${text}\n`);
  const looks = [...new Set(marked("look").map(({ about }) => about))];
  const look = looks.length === 0 ? "" : ` See ${listed(looks)} above.`;
  const verdict = canGo
    ? `This cluster can migrate ${way}.${look}\n`
    : `This cluster cannot migrate ${way} yet. Fix this first:\n${stops.join("")}`;
  return [`${members}\n`, lines.join(""), ...(canGo ? [how] : []), ...commands, verdict].join("\n");
}

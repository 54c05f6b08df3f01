/** The five key figures at the top of the Cluster view. */
import { formatBytes } from "@quorate/base";
import type { Problem } from "@quorate/diagnosis";
import { type ClusterReport, Contact } from "@quorate/proto";
import { formatCount, plural } from "../ui/format.ts";
import { Stat } from "../ui/layout.tsx";
import { Name } from "../ui/text.tsx";
import { labelOf } from "./member-label.ts";
import { leaderOf, newestStoreOf } from "./report-facts.ts";

/** The labels of the problems that prevent all clients from writing. */
const OUTAGES: Partial<Record<Problem["code"], string>> = {
  NoLeader: "No leader",
  NoSpace: "No space",
  Corrupt: "Corrupt",
};

type SummaryProps = {
  readonly report: ClusterReport;
  readonly problems: readonly Problem[];
  readonly isStale: boolean;
};

export function Summary({ report, problems, isStale }: SummaryProps) {
  // Read replicas matter neither for the quorum nor for the quota.
  const members = report.members.filter(({ isReplica }) => !isReplica);
  const up = members.filter(({ contact }) => contact !== Contact.UNREACHABLE).length;
  const quorum = Math.floor(members.filter(({ isLearner }) => !isLearner).length / 2) + 1;
  const leader = leaderOf(report);
  const term = Math.max(0, ...members.map((member) => member.report?.raft?.term ?? 0));
  const { keys = 0, revision = 0 } = newestStoreOf(report) ?? {};
  const stores = members.flatMap((member) => member.report?.store ?? []);
  const { dbSize = 0, quota = 0 } = stores.sort((a, b) => b.dbSize - a.dbSize)[0] ?? {};
  return (
    <div class="stats">
      {isStale ? (
        <Stat label="Status" value="Unknown" hint="No current report" />
      ) : (
        <Status problems={problems} alarms={report.alarms.length} />
      )}
      <Stat label="Members up" value={`${up} of ${members.length}`} hint={`A quorum is ${quorum}`} />
      <Stat
        label="Leader"
        value={leader === undefined ? "None" : <Name value={labelOf(leader)} />}
        hint={`Term ${formatCount(term)}`}
      />
      <Stat label="Keys" value={formatCount(keys)} hint={`Revision ${formatCount(revision)}`} />
      <Stat
        label="Largest database"
        value={formatBytes(dbSize)}
        hint={quota === 0 ? "No quota" : `${Math.round((100 * dbSize) / quota) || "Under 1"}% of ${formatBytes(quota)}`}
      />
    </div>
  );
}

function Status({ problems, alarms }: { readonly problems: readonly Problem[]; readonly alarms: number }) {
  const outage = problems.map(({ code }) => OUTAGES[code]).find((text) => text !== undefined);
  const hint =
    problems.length === 0 ? "No alarms" : `${plural(problems.length, "problem")}, ${plural(alarms, "alarm")}`;
  if (outage !== undefined) return <Stat label="Status" value={outage} tone="danger" hint={hint} />;
  const isDegraded = problems.some(({ severity }) => severity === "error");
  return (
    <Stat label="Status" value={isDegraded ? "Degraded" : "Healthy"} tone={isDegraded ? "warn" : "ok"} hint={hint} />
  );
}

/** Renders a cluster report: the key figures, the problems and the members. It works without a login. */
import { idToHex } from "@quorate/base";
import { type DescribeUser, diagnose, observationsOf, withLargestUsers } from "@quorate/diagnosis";
import type { ClusterReport, ReportedMember } from "@quorate/proto";
import type { ComponentChildren } from "preact";
import { escapeText } from "../ui/bytes.ts";
import { Members } from "./members.tsx";
import { Problems } from "./problems.tsx";
import { Summary } from "./summary.tsx";

type OverviewProps = {
  readonly report: ClusterReport;
  /** The report is out of date, because the member that served the page has stopped responding. */
  readonly isStale?: boolean;
  readonly describeUser?: DescribeUser | undefined;
  readonly actionsOf?: ((member: ReportedMember) => ComponentChildren) | undefined;
};

export function Overview({ report, isStale = false, describeUser, actionsOf }: OverviewProps) {
  const cluster = observationsOf(report);
  const problems = withLargestUsers(diagnose(cluster), describeUser);
  return (
    <>
      <Summary report={report} problems={problems} isStale={isStale} />
      <Problems problems={problems} />
      <Members report={report} cluster={cluster} actionsOf={actionsOf} />
    </>
  );
}

export function subtitleOf({ header, clusterVersion, members }: ClusterReport): string {
  const releases = [...new Set(members.flatMap(({ report }) => report?.quorateVersion || []))].sort().join(" and ");
  const parts = [
    releases && `Quorate ${releases}`,
    // The cluster's version always ends in 0, unlike the members' versions in the table.
    clusterVersion && `etcd API ${clusterVersion.replace(/\.0$/, "")}`,
    `ID ${idToHex(header?.clusterId ?? 0n)}`,
  ];
  return escapeText(parts.filter(Boolean).join(", "));
}

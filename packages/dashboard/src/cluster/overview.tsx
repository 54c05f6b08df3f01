/** Renders a cluster report: the key figures, the problems and the members. It works without a login. */
import { idToHex } from "@quorate/base";
import { type DescribeUser, diagnose, observationsOf, withLargestUsers } from "@quorate/diagnosis";
import type { ClusterReport, ReportedMember } from "@quorate/proto";
import type { ComponentChildren } from "preact";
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

export function subtitleOf({ header, clusterVersion }: ClusterReport): string {
  const version = clusterVersion === "" ? "" : `, etcd cluster version ${clusterVersion}`;
  return `ID ${idToHex(header?.clusterId ?? 0n)}${version}`;
}

/** The table of the members. */
import { formatBytes, idToHex } from "@quorate/base";
import { lagOf, NEARLY_FULL, type Observations } from "@quorate/diagnosis";
import { type ClusterReport, Contact, type ReportedMember } from "@quorate/proto";
import type { ComponentChildren } from "preact";
import { escapeText } from "../ui/bytes.ts";
import { formatCount, formatSeconds, plural } from "../ui/format.ts";
import { Badge, Card, Meter } from "../ui/layout.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { Name, Urls } from "../ui/text.tsx";
import { labelOf } from "./member-label.ts";
import { ownMemberOf, roleOf } from "./report-facts.ts";
import { RoleBadge } from "./role-badge.tsx";

type MembersProps = {
  readonly report: ClusterReport;
  readonly cluster: Observations;
  readonly actionsOf?: ((member: ReportedMember) => ComponentChildren) | undefined;
};

export function Members({ report, cluster, actionsOf }: MembersProps) {
  const observed = (member: ReportedMember) => cluster.members.find(({ id }) => id === member.ID)!;
  const figure = (title: string, of: (member: ReportedMember) => number | undefined, format = formatCount) => ({
    title,
    numeric: true,
    cell: (member: ReportedMember) => {
      const value = of(member);
      return value === undefined ? <Unknown /> : format(value);
    },
  });
  const status = (member: ReportedMember) => {
    const { repair, slowness, isCatchingUp, leaderPriority = 0 } = member.report ?? {};
    const role = roleOf(member, report);
    return (
      <span class="row cluster-badges">
        {member.isReplica && role !== "Replica" && <RoleBadge of="Replica" />}
        <RoleBadge of={role} />
        {isCatchingUp === true && <Badge tone="warn">Catching up</Badge>}
        {slowness !== undefined && <Badge tone="warn">Slow</Badge>}
        {leaderPriority > 0 && <Badge>Priority {formatCount(leaderPriority)}</Badge>}
        {repair !== undefined && repair.recent > 0 && <Badge tone="warn">{plural(repair.recent, "repair")}</Badge>}
      </span>
    );
  };
  const columns: Column<ReportedMember>[] = [
    { title: "Member", cell: (member) => <Identity member={member} isOwn={member === ownMemberOf(report)} /> },
    { title: "Status", cell: status },
    { title: "Version", cell: (member) => <Version member={member} /> },
    figure("Term", (member) => member.report?.raft?.term),
    figure("Applied", (member) => member.report?.raft?.appliedIndex),
    figure("Lag", (member) => lagOf(observed(member), cluster)),
    { title: "Database", cell: (member) => <Size member={member} /> },
    figure(
      "Uptime",
      (member) => member.report?.uptimeMs,
      (ms) => formatSeconds(ms / 1000),
    ),
    ...(actionsOf === undefined ? [] : [{ title: "Actions", hidesTitle: true, cell: actionsOf }]),
  ];
  return (
    <Card title="Members" flush>
      <div class="cluster-members">
        <Table label="Members" rows={report.members} rowKey={({ ID }) => idToHex(ID)} columns={columns} />
      </div>
    </Card>
  );
}

function Identity({ member, isOwn }: { readonly member: ReportedMember; readonly isOwn: boolean }) {
  return (
    <div class="cluster-identity">
      <strong>
        <Name value={labelOf(member)} />
      </strong>
      {isOwn && <span class="muted small"> this member</span>}
      <div class="muted small mono">{idToHex(member.ID)}</div>
      <div class="muted small mono">
        <Urls values={[...member.clientURLs, ...member.peerURLs].slice(0, 1)} />
      </div>
    </div>
  );
}

function Version({ member: { contact, version, report } }: { readonly member: ReportedMember }) {
  if (contact === Contact.UNREACHABLE) return <Unknown />;
  const release = report?.quorateVersion ? `Quorate ${report.quorateVersion}` : "older Quorate";
  return (
    <div class="cluster-version">
      {escapeText(contact === Contact.ETCD ? `etcd ${version}` : release)}
      {contact !== Contact.ETCD && <div class="muted small">etcd API {escapeText(version)}</div>}
      {contact !== Contact.REPORTING && <div class="muted small">no details</div>}
    </div>
  );
}

function Size({ member }: { readonly member: ReportedMember }) {
  const store = member.report?.store;
  if (store === undefined) return <Unknown />;
  const { dbSize, dbSizeInUse } = store;
  // A read replica does not enforce its storage quota, so none is shown.
  const quota = member.isReplica ? 0 : store.quota;
  const fraction = dbSize / quota;
  return (
    <div class="cluster-size">
      <span>
        {formatBytes(dbSize)}
        {quota > 0 && <span class="muted"> of {formatBytes(quota)}</span>}
      </span>
      {quota > 0 && (
        <Meter fraction={fraction} label="Quota used" tone={fraction > NEARLY_FULL ? "danger" : "accent"} />
      )}
      <span class="muted small">{formatBytes(dbSizeInUse)} in use</span>
    </div>
  );
}

function Unknown() {
  return <span class="muted">{"\u2013"}</span>;
}

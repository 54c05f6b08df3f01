/** The Cluster view for a user who is not root. It shows only the member list, which every user may read. */
import { idToHex } from "@quorate/base";
import type { Client, Member } from "@quorate/client";
import { Alarms } from "../frame/alarms.tsx";
import { usePoll } from "../frame/hooks.ts";
import { useSession } from "../frame/session.ts";
import { Card, PageHeader } from "../ui/layout.tsx";
import { Await, Notice } from "../ui/states.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { Name, Urls } from "../ui/text.tsx";
import { RoleBadge } from "./role-badge.tsx";

type Row = Member & { readonly isLeader: boolean };

const INTERVAL_MS = 3_000;
const COLUMNS: readonly Column<Row>[] = [
  { title: "Member", cell: ({ name, id }) => <Name value={name || idToHex(id)} /> },
  { title: "ID", cell: ({ id }) => <span class="mono">{idToHex(id)}</span> },
  {
    title: "Role",
    cell: ({ isLeader, isLearner, isReplica }) => (
      <RoleBadge of={isLeader ? "Leader" : isReplica ? "Replica" : isLearner ? "Learner" : "Voter"} />
    ),
  },
  {
    title: "Client URLs",
    cell: ({ clientUrls }) => <Urls values={clientUrls} />,
  },
];

export function MemberList({ subtitle = "Health, charts and maintenance need the root role." }) {
  const { client } = useSession();
  const loaded = usePoll((signal) => loadRows(client, signal), INTERVAL_MS, [client]);
  return (
    <>
      <PageHeader title="Cluster" subtitle={subtitle} />
      <Alarms />
      <Await loaded={loaded}>
        {(rows) => (
          <>
            {!rows.some(({ isLeader }) => isLeader) && (
              <Notice tone="danger" title="This member has no leader">
                The cluster has lost its quorum, or this member is cut off from it. It accepts no writes.
              </Notice>
            )}
            <Card title="Members" flush>
              <Table label="Members" rows={rows} rowKey={({ id }) => idToHex(id)} columns={COLUMNS} />
            </Card>
          </>
        )}
      </Await>
    </>
  );
}

async function loadRows({ cluster, maintenance }: Client, signal: AbortSignal): Promise<Row[]> {
  const { leader } = await maintenance.status({ signal });
  const members = await cluster.members({ serializable: true, signal });
  const rows = members.map((member) => ({ ...member, isLeader: member.id === leader }));
  return rows.sort((a, b) => a.name.localeCompare(b.name));
}

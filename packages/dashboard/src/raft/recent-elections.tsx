/** The elections that the reporting members have seen since they started. */
import type { ClusterReport } from "@quorate/proto";
import { formatCount, formatMs, formatSeconds } from "../ui/format.ts";
import { Badge, Card } from "../ui/layout.tsx";
import { Empty } from "../ui/states.tsx";
import { Table } from "../ui/table.tsx";
import { type Election, electionsOf } from "./elections.ts";
import { MemberName, MemberNames } from "./member-name.tsx";

const MAX_SHOWN = 8;
const NOT_KNOWN = <span class="muted">unknown</span>;

export function RecentElections({ cluster: { members } }: { readonly cluster: ClusterReport }) {
  const elections = electionsOf(members.map(({ ID, report }) => ({ id: ID, changes: report?.raft?.changes ?? [] })));
  const winnerOf = ({ leader, candidates }: Election) =>
    leader === undefined ? (
      <>
        <Badge tone="warn">None</Badge> <MemberNames ids={candidates} members={members} /> ran
      </>
    ) : (
      <MemberName id={leader} members={members} />
    );
  return (
    <Card title="Recent elections" flush>
      {elections.length === 0 ? (
        <Empty title="No election yet" icon="crown">
          Members remember the elections since their start.
        </Empty>
      ) : (
        <>
          <Table
            label="Recent elections"
            rows={elections.slice(0, MAX_SHOWN)}
            rowKey={({ term }) => `${term}`}
            columns={[
              { title: "Term", cell: ({ term }) => formatCount(term) },
              { title: "Winner", cell: winnerOf },
              {
                title: "Known votes",
                cell: ({ voters }) => <MemberNames ids={voters} members={members} />,
              },
              {
                title: "Took",
                numeric: true,
                cell: ({ tookMs }) => (tookMs === undefined ? NOT_KNOWN : formatMs(tookMs)),
              },
              { title: "When", numeric: true, cell: ({ ageMs }) => `${formatSeconds(ageMs / 1000)} ago` },
            ]}
          />
          <p class="raft-note muted small">
            From the memory of the members that report. An election is timed from when the first of them missed the
            leader.
          </p>
        </>
      )}
    </Card>
  );
}

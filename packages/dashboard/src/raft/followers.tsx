/** How the leader sends its log to each of the other members. */
import { type ClusterReport, ProgressMode, type ProgressReport } from "@quorate/proto";
import { leaderOf } from "../cluster/report-facts.ts";
import { formatCount } from "../ui/format.ts";
import { Badge, Card, type Tone } from "../ui/layout.tsx";
import { Empty } from "../ui/states.tsx";
import { Table } from "../ui/table.tsx";
import { MemberName } from "./member-name.tsx";

const STATES: Readonly<Record<ProgressMode, readonly [label: string, tone: Tone, meaning: string]>> = {
  [ProgressMode.REPLICATE]: ["Replicate", "ok", "the leader sends entries without waiting for acknowledgements"],
  [ProgressMode.PROBE]: ["Probe", "warn", "the leader sends one append at a time, until it knows where the logs agree"],
  [ProgressMode.SNAPSHOT]: ["Snapshot", "warn", "the entries that the follower needs are gone, so it gets a snapshot"],
};

export function Followers({ cluster }: { readonly cluster: ClusterReport }) {
  return (
    <Card title="Progress of the followers" flush>
      <Progress cluster={cluster} />
    </Card>
  );
}

function Progress({ cluster }: { readonly cluster: ClusterReport }) {
  const { members } = cluster;
  const named = leaderOf(cluster);
  const leader = named?.report?.raft;
  if (leader === undefined) {
    const title = named === undefined ? "No leader" : "The leader does not report";
    return <Empty title={title}>Only the leader knows the progress of the other members.</Empty>;
  }
  if (leader.progress.length === 0) return <Empty title="No followers">This cluster has one member.</Empty>;
  const shown = members.flatMap(({ ID }) => leader.progress.filter((peer) => peer.ID === ID));
  const count = (title: string, of: (peer: ProgressReport) => number | undefined) => ({
    title,
    numeric: true,
    cell: (peer: ProgressReport) => <Count value={of(peer)} />,
  });
  return (
    <>
      <Table
        label="Progress of the followers"
        rows={shown}
        rowKey={({ ID }) => `${ID}`}
        columns={[
          { title: "Member", cell: ({ ID }) => <MemberName id={ID} members={members} /> },
          { title: "State", cell: (peer) => <State peer={peer} /> },
          // Show 0 as unknown: a new leader starts with a match index of 0, whatever the follower has stored.
          count("Match", ({ match }) => match || undefined),
          count("Next", ({ next }) => next),
          count("Behind", ({ match }) => (match === 0 ? undefined : Math.max(0, leader.storedIndex - match))),
          count("In flight", ({ inflight }) => inflight),
        ]}
      />
      <div class="raft-note muted small">
        {[...new Set(shown.map(({ state }) => STATES[state]))].map(([label, , meaning]) => (
          <p key={label}>
            {label}: {meaning}.
          </p>
        ))}
      </div>
    </>
  );
}

function Count({ value }: { readonly value: number | undefined }) {
  return value === undefined ? <span class="muted">unknown</span> : formatCount(value);
}

function State({ peer: { state, isConnected, isPaused } }: { readonly peer: ProgressReport }) {
  const [label, tone] = STATES[state];
  return (
    <span class="row">
      <Badge tone={tone}>{label}</Badge>
      {isConnected ? isPaused && <Badge>Paused</Badge> : <Badge tone="danger">Not connected</Badge>}
    </span>
  );
}

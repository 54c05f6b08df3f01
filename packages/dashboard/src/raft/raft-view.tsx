/** The Raft view: the logs, the followers' progress and the elections of the running cluster, and a traced write. */
import { observationsOf } from "@quorate/diagnosis";
import type { ClusterReport } from "@quorate/proto";
import { useState } from "preact/hooks";
import { AlarmNotices } from "../frame/alarms.tsx";
import { NeedsRoot } from "../frame/needs-root.tsx";
import { useReport } from "../frame/report.ts";
import { href, route } from "../frame/router.ts";
import { useSession } from "../frame/session.ts";
import { Button } from "../ui/button.tsx";
import { Card, PageHeader, Tabs } from "../ui/layout.tsx";
import { Await, Empty, Notice } from "../ui/states.tsx";
import { Followers } from "./followers.tsx";
import { Logs } from "./logs.tsx";
import { RecentElections } from "./recent-elections.tsx";
import { TraceAWrite } from "./write-trace.tsx";

const SUBTITLE = "How the members agree on one log, as it happens.";

export function RaftView() {
  if (useSession().isRoot) return <RaftForRoot />;
  return (
    <>
      <PageHeader title="Raft" subtitle={SUBTITLE} />
      <NeedsRoot what="Logs and elections" />
    </>
  );
}

function RaftForRoot() {
  const { isReadOnly } = useSession();
  const live = useReport();
  const [paused, setPaused] = useState<ClusterReport>();
  const isTrace = route.value.section === "trace";
  const tabs = [
    { label: "Replication", href: href("raft"), isCurrent: !isTrace },
    { label: "Trace a write", href: href("raft/trace"), isCurrent: isTrace },
  ];
  return (
    <>
      <PageHeader title="Raft" subtitle={SUBTITLE}>
        {!isTrace && live.value && (
          <Button icon={paused ? "play" : "pause"} onClick={() => setPaused(paused ? undefined : live.value)}>
            {paused ? "Resume" : "Pause"}
          </Button>
        )}
      </PageHeader>
      {(!isReadOnly || isTrace) && <Tabs label="Sections of Raft" items={tabs} />}
      <Await loaded={live}>
        {(cluster) => (
          <>
            {!hasLeader(cluster) && <NoLeader />}
            <AlarmNotices texts={observationsOf(cluster).alarms?.map(({ type }) => type) ?? []} />
            {isTrace ? <Trace cluster={cluster} /> : <Replication cluster={paused ?? cluster} />}
          </>
        )}
      </Await>
    </>
  );
}

/** Whether the member that served the page knows a leader. */
function hasLeader({ header, members }: ClusterReport): boolean {
  return members.find(({ ID }) => ID === header?.memberId)?.report?.raft?.leader !== 0n;
}

function NoLeader() {
  return (
    <Notice tone="danger" title="This member has no leader">
      It accepts no writes until a majority of the voters is connected and has elected one.{" "}
      <a href={href("cluster")}>See what to do</a>
    </Notice>
  );
}

function Replication({ cluster }: { readonly cluster: ClusterReport }) {
  return (
    <>
      <Logs cluster={cluster} />
      <div class="raft-pair">
        <Followers cluster={cluster} />
        <RecentElections cluster={cluster} />
      </div>
    </>
  );
}

function Trace({ cluster }: { readonly cluster: ClusterReport }) {
  const { isReadOnly } = useSession();
  const isLearner = cluster.members.some(
    ({ ID, isLearner, isReplica }) => isLearner && !isReplica && ID === cluster.header?.memberId,
  );
  if (!isReadOnly && !isLearner) return <TraceAWrite hasLeader={hasLeader(cluster)} />;
  return (
    <Card>
      <Empty title="A trace needs a write" icon="lock">
        {isReadOnly ? "This dashboard is read-only." : "This member is a learner. Open the dashboard of a voter."}
      </Empty>
    </Card>
  );
}

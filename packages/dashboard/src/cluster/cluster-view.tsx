/** The Cluster view: the members, their problems and their load, and the buttons for maintenance. */
import { type DescribeUser, diagnose, isAboutResource, observationsOf } from "@quorate/diagnosis";
import { type ClusterReport, Contact, type ReportedMember } from "@quorate/proto";
import { useState } from "preact/hooks";
import { usePoll } from "../frame/hooks.ts";
import { useReport } from "../frame/report.ts";
import { useSession } from "../frame/session.ts";
import { Button } from "../ui/button.tsx";
import { PageHeader } from "../ui/layout.tsx";
import { Await, explain, Notice } from "../ui/states.tsx";
import { Name } from "../ui/text.tsx";
import { Charts } from "./charts.tsx";
import { type Task, TaskDialog } from "./maintenance.tsx";
import { labelOf } from "./member-label.ts";
import { MemberList } from "./member-list.tsx";
import { Overview, subtitleOf } from "./overview.tsx";
import { leaderOf, ownMemberOf } from "./report-facts.ts";
import { MAX_INTERVAL_MS } from "./samples.ts";
import { Warnings } from "./warnings.tsx";

type Controls = { readonly report: ClusterReport; readonly start: (task: Task) => void };

const LOAD_MS = 5_000;

export function ClusterView() {
  return useSession().isRoot ? <RootView /> : <MemberList />;
}

function RootView() {
  const { isReadOnly } = useSession();
  const loaded = useReport({ historyAfterMs: MAX_INTERVAL_MS });
  const { value: report, error } = loaded;
  const [task, start] = useState<Task>();
  const describeUser = useLargestUsers(report);
  const isStale = report !== undefined && error !== undefined;
  const mayChange = !isReadOnly && !isStale;
  return (
    <>
      <PageHeader title="Cluster" subtitle={report && subtitleOf(report)}>
        {report && !isStale && <ClusterButtons report={report} start={start} />}
      </PageHeader>
      {isStale && <Stale report={report} error={error} />}
      <Await loaded={isStale ? { ...loaded, error: undefined } : loaded}>
        {(shown) => (
          <div class={isStale ? "stack cluster-stale" : "stack"}>
            <Overview
              report={shown}
              isStale={isStale}
              describeUser={describeUser}
              actionsOf={
                mayChange ? (member) => <MemberButtons report={shown} member={member} start={start} /> : undefined
              }
            />
            <Warnings report={shown} />
            <Charts report={shown} />
            {task && <TaskDialog task={task} report={shown} onClose={() => start(undefined)} />}
          </div>
        )}
      </Await>
    </>
  );
}

/** Polls the load reports while a problem is about a resource. */
function useLargestUsers(report: ClusterReport | undefined): DescribeUser | undefined {
  const { client } = useSession();
  const isNeeded = report !== undefined && diagnose(observationsOf(report)).some(isAboutResource);
  const load = async (signal: AbortSignal): Promise<{ readonly describeUser?: DescribeUser }> =>
    isNeeded ? { describeUser: await (await import("../load/load-view.tsx")).fetchLargestUsers(client, signal) } : {};
  const { value, error } = usePoll(load, LOAD_MS, [client, isNeeded]);
  return error === undefined ? value?.describeUser : undefined;
}

function ClusterButtons({ report, start }: Controls) {
  const mayPropose = !useSession().isReadOnly && leaderOf(report) !== undefined;
  return (
    <>
      {mayPropose && report.alarms.length > 0 && (
        <Button icon="warning" onClick={() => start({ kind: "disarm" })}>
          Disarm alarms
        </Button>
      )}
      {mayPropose && (
        <Button icon="compress" onClick={() => start({ kind: "compact" })}>
          Compact
        </Button>
      )}
      <Button icon="download" onClick={() => start({ kind: "snapshot" })}>
        Download snapshot
      </Button>
    </>
  );
}

function MemberButtons({ report, member, start }: Controls & { readonly member: ReportedMember }) {
  if ((member.isLearner && !member.isReplica) || member.contact === Contact.UNREACHABLE) return null;
  const leader = leaderOf(report);
  return (
    <div class="row cluster-buttons">
      {leader !== undefined && leader !== member && !member.isReplica && (
        <Button small onClick={() => start({ kind: "moveLeader", member })}>
          Make leader
        </Button>
      )}
      {member.contact === Contact.REPORTING && (
        <Button small onClick={() => start({ kind: "defragment", member })}>
          Defragment
        </Button>
      )}
    </div>
  );
}

/** Says that the member which served the page has stopped reporting, and links to the other members' dashboards. */
function Stale({ report, error }: { readonly report: ClusterReport; readonly error: unknown }) {
  const links = report.members.flatMap((member) => {
    const url = member.clientURLs.find((candidate) => /^https?:\/\//.test(candidate));
    if (url === undefined || member === ownMemberOf(report) || member.report?.isDashboardOff !== false) return [];
    return (
      <a key={url} href={`${url}/ui/`}>
        <Name value={labelOf(member)} />
      </a>
    );
  });
  return (
    <Notice tone="danger" title={explain(error)}>
      This is its last report, from {new Date(report.nowMs).toLocaleTimeString()}. The page keeps trying.
      {links.length > 0 && <div class="row">Dashboards of the other members: {links}</div>}
    </Notice>
  );
}

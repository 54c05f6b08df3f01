/** The dialogs of the maintenance tasks. Each says what it will affect, and does nothing before it is confirmed. */
import { formatBytes, idToHex } from "@quorate/base";
import { observationsOf } from "@quorate/diagnosis";
import { type ClusterReport, DashboardService, type ReportedMember } from "@quorate/proto";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { Confirm } from "../ui/dialog.tsx";
import { formatCount, plural } from "../ui/format.ts";
import { Facts, Field, Meter } from "../ui/layout.tsx";
import { saveFile } from "../ui/save-file.ts";
import { Notice } from "../ui/states.tsx";
import { Name } from "../ui/text.tsx";
import { toast } from "../ui/toast.tsx";
import { proposedRevision } from "./compact-proposal.ts";
import { labelOf } from "./member-label.ts";
import { leaderOf, newestStoreOf, ownMemberOf } from "./report-facts.ts";

export type Task =
  | { readonly kind: "moveLeader" | "defragment"; readonly member: ReportedMember }
  | { readonly kind: "compact" | "snapshot" | "disarm" };

type Props = { readonly report: ClusterReport; readonly onClose: () => void };
type MemberProps = Props & { readonly member: ReportedMember };

/** Defragmentation and compaction get no timeout, because their duration grows with the size of the database. */
const NO_TIMEOUT = { timeoutMs: Number.POSITIVE_INFINITY };

export function TaskDialog({ task, ...props }: Props & { readonly task: Task }) {
  switch (task.kind) {
    case "moveLeader":
      return <MoveLeader {...props} member={task.member} />;
    case "defragment":
      return <Defragment {...props} member={task.member} />;
    case "compact":
      return <Compact {...props} />;
    case "snapshot":
      return <Snapshot {...props} />;
    case "disarm":
      return <Disarm {...props} />;
  }
}

function MoveLeader({ report, member, onClose }: MemberProps) {
  const { client } = useSession();
  const [leader] = useState(leaderOf(report));
  const run = async (): Promise<void> => {
    await client.call(DashboardService.moveLeader, { targetID: member.ID });
    toast(`${labelOf(member)} is the leader`);
  };
  return (
    <Confirm title="Move the leader" action="Move the leader" run={run} onClose={onClose}>
      <p>
        <Name value={leader === undefined ? "The leader" : labelOf(leader)} /> hands the leadership over to{" "}
        <strong>
          <Name value={labelOf(member)} />
        </strong>
        . Writes pause during the election, and those in flight may fail.
      </p>
    </Confirm>
  );
}

function Defragment({ member, onClose }: MemberProps) {
  const { client } = useSession();
  const { dbSize = 0, dbSizeInUse = 0 } = member.report?.store ?? {};
  const run = async (): Promise<void> => {
    await client.call(DashboardService.defragment, { memberID: member.ID }, NO_TIMEOUT);
    toast(`Defragmented ${labelOf(member)}`);
  };
  const sizes = [
    ["Size", formatBytes(dbSize)],
    ["In use", formatBytes(dbSizeInUse)],
    ["Free", formatBytes(Math.max(0, dbSize - dbSizeInUse))],
  ] as const;
  return (
    <Confirm title="Defragment a member" action="Defragment" run={run} onClose={onClose}>
      <p>
        <strong>
          <Name value={labelOf(member)} />
        </strong>{" "}
        rewrites its database, and returns the free pages to the file system. Meanwhile it needs disk space for a copy,
        and may respond more slowly. No data is lost.
      </p>
      <Facts items={sizes} />
    </Confirm>
  );
}

function Compact({ report, onClose }: Props) {
  const { client } = useSession();
  const { revision: current = 0, compactRevision = 0 } = newestStoreOf(report) ?? {};
  // Fixed when the dialog opens, so that the range does not change under the user's eyes.
  const [oldest] = useState(Math.max(1, compactRevision));
  const [text, setText] = useState(`${proposedRevision(oldest, current)}`);
  const revision = /^\d+$/.test(text.trim()) ? Number(text) : 0;
  const isValid = revision > oldest && revision <= current;
  const kept =
    revision === current ? "no old revisions" : `${plural(current - revision, "revision")} before the current one`;
  const range = `from ${oldest + 1} to ${current}`;
  const run = async (): Promise<void> => {
    await client.compact(revision, { physical: true, ...NO_TIMEOUT });
    toast(`Compacted to revision ${formatCount(revision)}`);
  };
  return (
    <Confirm title="Compact old revisions" action="Compact" danger disabled={!isValid} run={run} onClose={onClose}>
      {current <= oldest ? (
        <p>There are no old revisions to discard: nothing has changed since revision {formatCount(oldest)}.</p>
      ) : (
        <Field
          label="Oldest revision to keep"
          hint={`A number ${range}. This keeps ${kept}.`}
          error={isValid ? undefined : `Enter a number ${range}.`}
        >
          <input inputMode="numeric" value={text} onInput={({ currentTarget }) => setText(currentTarget.value)} />
        </Field>
      )}
      {isValid && (
        <Notice tone="warn" title={`This discards ${plural(revision - oldest, "revision")} on all members, for good`}>
          Every key keeps its current value. Reads and watches at earlier revisions will fail. The files shrink only
          when they are defragmented.
        </Notice>
      )}
    </Confirm>
  );
}

function Snapshot({ report, onClose }: Props) {
  const { client } = useSession();
  const own = ownMemberOf(report);
  const [progress, setProgress] = useState<{ readonly received: number; readonly total: number }>();
  const closed = useMemo(() => new AbortController(), []);
  useEffect(() => () => closed.abort(), []);
  const run = async (): Promise<void> => {
    const name = `snapshot-${new Date().toISOString().replace(/[-:]|\.\d+/g, "")}.db`;
    const onProgress = (received: number, total: number): void => setProgress({ received, total });
    const size = await saveFile(name, client.maintenance.snapshot({ signal: closed.signal, onProgress }));
    toast(`Downloaded ${name}, ${formatBytes(size)}`);
  };
  return (
    <Confirm title="Download a snapshot" action="Download" run={run} onClose={onClose}>
      <p>
        The file is a copy of the database of <Name value={own === undefined ? "this member" : labelOf(own)} />, about{" "}
        {formatBytes(own?.report?.store?.dbSizeInUse ?? 0)}. It contains every key and value, and the hashes of all
        passwords. <code>quorate snapshot restore</code> makes a new cluster from it.
      </p>
      {progress !== undefined && (
        <div class="cluster-size">
          <Meter fraction={progress.received / progress.total} label="Downloaded" />
          <span class="muted small">{formatBytes(progress.received)} received. Closing this dialog cancels it.</span>
        </div>
      )}
    </Confirm>
  );
}

function Disarm({ report, onClose }: Props) {
  const { client } = useSession();
  const [alarms] = useState(() => observationsOf(report).alarms ?? []);
  const run = async (): Promise<void> => {
    for (const alarm of alarms) await client.maintenance.disarm(alarm);
    toast(`Disarmed ${plural(alarms.length, "alarm")}`);
  };
  const nameOf = (id: bigint): string => report.members.find(({ ID }) => ID === id)?.name || idToHex(id);
  return (
    <Confirm title="Disarm the alarms" action="Disarm" danger run={run} onClose={onClose}>
      <ul class="cluster-advice">
        {alarms.map(({ memberId, type }) => (
          <li key={`${type} ${memberId}`}>
            <strong>{type}</strong> on <Name value={nameOf(memberId)} />
          </li>
        ))}
      </ul>
      <p>
        The cluster accepts writes again. Follow the advice on this page first: otherwise a full member raises its alarm
        again, and a corrupt one serves wrong data.
      </p>
    </Confirm>
  );
}

/** Draws the end of each member's log, with the indexes up to which it is stored, committed and applied. */
import { formatBytes } from "@quorate/base";
import type { ClusterReport, EntrySummary, RaftReport, ReportedMember } from "@quorate/proto";
import { leaderOf, roleOf } from "../cluster/report-facts.ts";
import { RoleBadge } from "../cluster/role-badge.tsx";
import { escapeText } from "../ui/bytes.ts";
import { formatCount } from "../ui/format.ts";
import { Card } from "../ui/layout.tsx";
import { Table } from "../ui/table.tsx";
import { axisOf, CELLS, type LogAxis, positionOf } from "./log-axis.ts";
import { MemberName } from "./member-name.tsx";

/** Abbreviations for the kinds of entry whose names do not fit into a cell. */
const SHORT_KINDS: Readonly<Record<string, string>> = {
  membership: "conf",
  "member attributes": "attrs",
  "cluster version": "version",
  "lease grant": "grant",
  "lease revoke": "revoke",
  "lease checkpoint": "lease",
};
const MARKS = [
  ["stored", "storedIndex", "synced to its disk"],
  ["committed", "commitIndex", "known to be on a quorum"],
  ["applied", "appliedIndex", "visible to reads"],
] as const;

export function Logs({ cluster }: { readonly cluster: ClusterReport }) {
  const logs = cluster.members.flatMap(({ report }) => report?.raft ?? []);
  const axis = axisOf(logs);
  const longest = leaderOf(cluster)?.report?.raft ?? logs[0];
  const legend = MARKS.map(([mark, , meaning]) => (
    <span key={mark} class={`raft-key raft-${mark} small`}>
      <span class="raft-key-swatch" /> {mark} <span class="muted raft-wide">{meaning}</span>
    </span>
  ));
  return (
    <Card title="Logs" actions={legend} flush>
      <ul class="raft-logs" aria-label="Logs of the members">
        {cluster.members.map((member) => (
          <LogRow key={member.ID} member={member} cluster={cluster} axis={axis} />
        ))}
      </ul>
      <p class="raft-note muted small">
        {axis.step === 1
          ? "Each cell is one entry, and all logs are drawn on the same indexes. Keys and values are not shown."
          : `Each cell stands for ${formatCount(axis.step)} entries. The members are read a few milliseconds apart.`}
      </p>
      {longest && <LatestEntries entries={longest.entries} />}
    </Card>
  );
}

type RowProps = { readonly member: ReportedMember; readonly cluster: ClusterReport; readonly axis: LogAxis };

function LogRow({ member, cluster, axis }: RowProps) {
  const raft = member.report?.raft;
  return (
    <li class="raft-log">
      <div class="raft-member">
        <h3>
          <MemberName id={member.ID} members={cluster.members} />
        </h3>
        <RoleBadge of={roleOf(member, cluster)} />
        {raft && <span class="muted small">Term {formatCount(raft.term)}</span>}
      </div>
      {raft === undefined ? <NoLog member={member} cluster={cluster} /> : <Log raft={raft} axis={axis} />}
    </li>
  );
}

function NoLog({ member, cluster }: Omit<RowProps, "axis">) {
  const progress = cluster.members.flatMap(({ report }) => report?.raft?.progress ?? []);
  const match = progress.find(({ ID }) => ID === member.ID)?.match ?? 0;
  return (
    <p class="raft-no-log muted">
      Its log cannot be shown: {escapeText(member.error)}.
      {match > 0 && ` It has acknowledged the entries up to ${formatCount(match)}.`}
    </p>
  );
}

function Log({ raft, axis }: { readonly raft: RaftReport; readonly axis: LogAxis }) {
  const percentOf = (index: number): number => 100 * positionOf(index, axis);
  const ends = Array.from({ length: CELLS }, (_, i) => axis.start + (i + 1) * axis.step);
  const entries = axis.step === 1 ? raft.entries.filter(({ index }) => index > axis.start) : [];
  const termStarts = entries.filter(({ term }, i) => term !== entries[i - 1]?.term);
  // End all bars at the stored index, because a member may learn that entries are committed before it stores them.
  const fills = MARKS.map(([mark, field]) => [mark, Math.min(raft[field], raft.storedIndex)] as const);
  return (
    <div class="raft-log-body">
      <div class="raft-terms muted" aria-hidden="true">
        {termStarts.map(({ index, term }) => (
          <span key={term} style={{ left: `${percentOf(index - 1)}%` }}>
            <span class="raft-wide">term </span>
            <span class="raft-narrow">t</span>
            {term}
          </span>
        ))}
      </div>
      <div class="raft-track" aria-hidden="true">
        {fills.map(([mark, index]) => (
          <span key={mark} class={`raft-fill raft-${mark}`} style={{ width: `${percentOf(index)}%` }} />
        ))}
        {ends.map((end) => (
          <Cell key={end} entry={entries.find(({ index }) => index === end)} />
        ))}
      </div>
      {MARKS.map(([mark, field]) => {
        const percent = percentOf(raft[field]);
        const style = percent < 50 ? { left: `${percent}%` } : { right: `${100 - percent}%` };
        return (
          <span key={mark} class={`raft-mark raft-${mark} ${percent < 50 ? "raft-after" : ""}`} style={style}>
            {mark} <strong>{formatCount(raft[field])}</strong>
          </span>
        );
      })}
    </div>
  );
}

function Cell({ entry }: { readonly entry: EntrySummary | undefined }) {
  if (entry === undefined) return <span class="raft-cell" />;
  const { index, term, kind } = entry;
  const digits = `${index}`;
  return (
    <span class="raft-cell" title={`Entry ${formatCount(index)} of term ${term}: ${kind}`}>
      <span class="raft-wide">{digits.length > 6 ? `\u2026${digits.slice(-4)}` : digits}</span>
      <strong class="raft-wide">{SHORT_KINDS[kind] ?? kind}</strong>
      <span class="raft-narrow">{digits.slice(-2)}</span>
    </span>
  );
}

function LatestEntries({ entries }: { readonly entries: readonly EntrySummary[] }) {
  return (
    <details class="raft-entries">
      <summary>Latest entries as a table</summary>
      <Table
        label="Latest entries"
        rows={entries.toReversed()}
        rowKey={({ index }) => `${index}`}
        columns={[
          { title: "Index", cell: ({ index }) => formatCount(index) },
          { title: "Term", cell: ({ term }) => formatCount(term) },
          { title: "Kind", cell: ({ kind }) => kind },
          { title: "Size", numeric: true, cell: ({ kind, size }) => (kind === "auth" ? "hidden" : formatBytes(size)) },
        ]}
      />
    </details>
  );
}

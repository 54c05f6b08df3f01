/** The tables of the Load view. */
import { formatBytes, latin1FromBytes } from "@quorate/base";
import {
  type LoadDimension,
  type LoadMeasure,
  type LoadRates,
  type LoadSummary,
  largestLoadError,
  type RankedLoad,
} from "@quorate/client";
import type { LoadName } from "@quorate/proto";
import { browseHref } from "../keys/links.ts";
import { escapeText } from "../ui/bytes.ts";
import { formatCount, formatMs, formatNumber, formatSeconds, plural } from "../ui/format.ts";
import { Badge, Card, Meter } from "../ui/layout.tsx";
import { Empty } from "../ui/states.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { Bytes, Name } from "../ui/text.tsx";

type Props = { readonly summary: LoadSummary };
type OfClient = Readonly<Record<"member" | "user" | "address", string>> & { readonly key: LoadName | undefined };

export const MEASURES: readonly { readonly value: LoadMeasure; readonly label: string }[] = [
  { value: "calls", label: "Calls" },
  { value: "rowsScanned", label: "Rows" },
  { value: "bytesRead", label: "Read" },
  { value: "bytesWritten", label: "Written" },
  { value: "bytesWatched", label: "Watched" },
];

const WHO_COLUMNS: readonly Column<Omit<OfClient, "key">>[] = [
  { title: "User", cell: ({ user }) => <Name value={user || "-"} /> },
  { title: "Address", cell: ({ address }) => <Name value={address || "-"} /> },
  { title: "Member", cell: ({ member }) => <Name value={member} /> },
];
const CLIENT_COLUMNS: readonly Column<OfClient>[] = [
  { title: "Key", cell: ({ key }) => key && <Named name={key} dimension="keys" /> },
  ...WHO_COLUMNS,
];

export function Ranking({
  title,
  dimension,
  summary,
}: Props & { readonly title: string; readonly dimension: LoadDimension }) {
  const rows = summary[dimension];
  if (rows.length === 0) return <Empty title="No such requests in the last minute" />;
  const shareOf = ({ rates }: RankedLoad): number =>
    Math.max(...MEASURES.map(({ value }) => rates[value] / summary.total[value] || 0));
  const columns: Column<RankedLoad>[] = [
    { title, cell: ({ name }) => <Named name={name} dimension={dimension} /> },
    { title: "Share", cell: (row) => <Meter label="Share" fraction={shareOf(row)} /> },
    ...rateColumns<RankedLoad>(),
  ];
  const error = largestLoadError(rows);
  const rowKey = ({ name }: RankedLoad): string => `${name.isRange} ${name.isCut} ${latin1FromBytes(name.text)}`;
  return (
    <>
      <Table label={`Load by ${title.toLowerCase()}`} rows={rows} rowKey={rowKey} columns={columns} />
      {error && <p class="card-body muted small">Each row may be too low by at most: {errorText(error)}.</p>}
    </>
  );
}

export function MemberRates({ summary }: Props) {
  const rows = summary.members.flatMap(({ id, name, rates }) => (rates ? [{ id, name, rates }] : []));
  type Row = (typeof rows)[number];
  const columns: Column<Row>[] = [
    { title: "Member", cell: ({ name }) => <Name value={name} /> },
    ...rateColumns<Row>(),
  ];
  return (
    <Card title="Members" flush>
      <Table label="Load by member" rows={rows} rowKey={({ id }) => `${id}`} columns={columns} />
    </Card>
  );
}

export function SlowRequests({ summary: { slow } }: Props) {
  type Row = (typeof slow)[number];
  const methodOf = ({ method, error }: Row) => (
    <>
      <Name value={method} /> {error && <Badge tone="warn">{escapeText(error)}</Badge>}
    </>
  );
  const columns: Column<Row>[] = [
    { title: "Method", cell: methodOf },
    ...CLIENT_COLUMNS,
    { title: "Took", numeric: true, cell: ({ durationMs }) => formatMs(durationMs) },
    { title: "Rows", numeric: true, cell: ({ rowsScanned }) => formatCount(rowsScanned) },
    { title: "Bytes", numeric: true, cell: ({ bytes }) => formatBytes(bytes) },
    { title: "Ended", numeric: true, cell: ({ ageMs }) => `${formatSeconds(ageMs / 1000)} ago` },
  ];
  return (
    <Card title="Slow requests" flush>
      {slow.length === 0 ? (
        <p class="card-body muted">No request took 100 ms in the last minute.</p>
      ) : (
        <Table label="Slow requests" rows={slow} rowKey={(row) => `${slow.indexOf(row)}`} columns={columns} />
      )}
    </Card>
  );
}

export function LaggingWatchers({ summary: { watchers } }: Props) {
  const columns: Column<(typeof watchers)[number]>[] = [
    ...CLIENT_COLUMNS,
    { title: "State", cell: ({ isBlocked }) => (isBlocked ? <Badge tone="warn">Blocked</Badge> : "Catching up") },
    { title: "Behind", numeric: true, cell: ({ revisionsBehind }) => plural(revisionsBehind, "revision") },
  ];
  return (
    <Card title="Lagging watchers" flush>
      {watchers.length === 0 ? (
        <p class="card-body muted">Every watcher is up to date.</p>
      ) : (
        <Table
          label="Lagging watchers"
          rows={watchers}
          rowKey={(row) => `${watchers.indexOf(row)}`}
          columns={columns}
        />
      )}
    </Card>
  );
}

export function Holders({ summary: { holders } }: Props) {
  const columns: Column<(typeof holders)[number]>[] = [
    ...WHO_COLUMNS,
    { title: "Memory", numeric: true, cell: ({ bytes }) => formatBytes(bytes) },
    { title: "Connections", numeric: true, cell: ({ connections }) => formatCount(connections) },
    { title: "Streams", numeric: true, cell: ({ streams, observers }) => formatCount(streams + observers) },
    { title: "Watches", numeric: true, cell: ({ watches }) => formatCount(watches) },
    { title: "Locks", numeric: true, cell: ({ locks }) => formatCount(locks) },
  ];
  if (holders.length === 0) return null;
  return (
    <Card title="Held open" flush>
      <Table label="Held open" rows={holders} rowKey={(row) => `${holders.indexOf(row)}`} columns={columns} />
    </Card>
  );
}

/** Shows the name of a row. A key or folder links to the Keys view, unless its name was truncated. */
function Named({ name, dimension }: { readonly name: LoadName; readonly dimension: LoadDimension }) {
  const { text, isRange, isCut } = name;
  const path = latin1FromBytes(text);
  const isKey = dimension === "keys" && !isRange;
  const isFolder = (dimension === "prefixes" || isRange) && path.endsWith("/");
  const shown = path === "" ? <span class="muted">(none)</span> : <Bytes value={text} />;
  return (
    <>
      {path !== "" && !isCut && (isKey || isFolder) ? (
        <a href={browseHref(isKey ? "key" : "folder", path)}>{shown}</a>
      ) : (
        shown
      )}{" "}
      {isCut && <Badge>cut</Badge>} {isRange && <Badge>range</Badge>}
    </>
  );
}

function rateColumns<Row extends { readonly rates: LoadRates }>(): Column<Row>[] {
  return MEASURES.map(({ value, label }) => ({
    title: `${label}/s`,
    numeric: true,
    cell: ({ rates }) => formatRate(rates, value),
  }));
}

function errorText(error: LoadRates): string {
  const measures = MEASURES.filter(({ value }) => error[value] > 0);
  return measures.map(({ value, label }) => `${formatRate(error, value)} ${label.toLowerCase()}/s`).join(", ");
}

function formatRate(rates: LoadRates, measure: LoadMeasure): string {
  return measure.startsWith("bytes") ? formatBytes(Math.ceil(rates[measure])) : formatNumber(rates[measure]);
}

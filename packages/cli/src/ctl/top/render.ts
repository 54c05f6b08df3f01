/** Formats the cluster's load as text and as JSON. Names are escaped even in a pipe, so they cannot forge a line. */
import { formatBytes } from "@quorate/base";
import {
  LOAD_MEASURES,
  type LoadDimension,
  type LoadRates,
  type LoadSummary,
  largestLoadError,
  type RankedLoad,
} from "@quorate/client";
import type { LoadName } from "@quorate/proto";
import { columnsOf, shown } from "../text.ts";
import type { RuleSummary, RuleTotal } from "./rules.ts";

export type Summary = LoadSummary & RuleSummary;

export type Layout = {
  readonly dimensions: readonly LoadDimension[];
  readonly isHex: boolean;
  /** The maximum number of lines, or Infinity for no limit. */
  readonly height: number;
};

type Cells = readonly string[];
type Section = { readonly heading: Cells; readonly rows: readonly Cells[]; readonly numbers: number };

const TITLES: Readonly<Record<LoadDimension, string>> = {
  users: "USER",
  addresses: "ADDRESS",
  prefixes: "PREFIX",
  keys: "KEY",
};
const RATE_HEADING = ["CALLS/s", "ROWS/s", "READ/s", "WRITTEN/s", "WATCHED/s"];
/** The minimum width of a numeric column, so that the tables line up and do not shift between refreshes. */
const NUMBER_COLUMNS = 7;
/** The maximum width of a cell, except in the last column. */
const MAX_TEXT_COLUMNS = 24;
const ELLIPSIS = "...";

/**
 * Formats the tables to fit `layout.height`. If they are too tall, every table shows fewer rows. If they are still too
 * tall, the blank lines between them are dropped.
 */
export function loadLines(summary: Summary, layout: Layout): string[] {
  const lists = [...layout.dimensions, "slow", "watchers", "holders", "limits", "auditPolicy", "warnings"] as const;
  const longest = Math.max(1, ...lists.map((one) => summary[one].length));
  for (let limit = Math.min(longest, layout.height); ; limit--) {
    const tables = sectionsOf(summary, layout, limit).map(tableLines);
    const spaced = [...headLines(summary), ...tables.flatMap((lines) => ["", ...lines])];
    if (spaced.length <= layout.height) return spaced;
    const dense = spaced.filter((line) => line !== "");
    if (limit === 1 || (limit <= 3 && dense.length <= layout.height)) return dense.slice(0, layout.height);
  }
}

export function loadJson(summary: Summary, dimensions: readonly LoadDimension[]): object {
  const { members, total, windowMs, isSampled, slow, watchers, holders, limits, auditPolicy, warnings } = summary;
  const keyOf = (key: LoadName | undefined): object => ({ key: key?.text, isRange: key?.isRange, isCut: key?.isCut });
  const rowOf = ({ name: { text, ...marks }, rates, error }: RankedLoad): object => ({
    ...{ name: text, ...marks },
    ...{ perSecond: rates, maxError: error },
  });
  return {
    ...{ windowMs, isSampled, perSecond: total },
    members: members.map(({ rates, ...member }) => ({ ...member, isReporting: rates !== undefined, perSecond: rates })),
    ...Object.fromEntries(dimensions.map((dimension) => [dimension, summary[dimension].map(rowOf)])),
    slow: slow.map((request) => ({ ...request, ...keyOf(request.key), error: request.error || undefined })),
    watchers: watchers.map((watcher) => ({ ...watcher, ...keyOf(watcher.key) })),
    ...{ holders, limits, auditPolicy, warnings },
  };
}

/** Cuts a text that is wider than `columns`. */
export function fitted(text: string, columns: number): string {
  if (columnsOf(text) <= columns) return text;
  let left = columns - ELLIPSIS.length;
  const kept = [...text].filter((character) => {
    left -= columnsOf(character);
    return left >= 0;
  });
  return kept.join("") + ELLIPSIS.slice(0, columns);
}

function headLines({ members, windowMs, isSampled }: LoadSummary): string[] {
  const silent = members.filter(({ rates }) => rates === undefined);
  const window = `over the last ${Math.max(1, Math.round(windowMs / 1000))} s${isSampled ? ", partly sampled" : ""}`;
  return [
    `Load on ${members.length - silent.length} of ${members.length} members ${window}`,
    ...silent.map(({ name, error }) => shown(`${name} is not reporting: ${error}`)),
  ];
}

function sectionsOf(summary: Summary, { dimensions, isHex }: Layout, limit: number): Section[] {
  const keyText = (key: LoadName | undefined): string => (key === undefined ? "-" : nameText(key, isHex));
  const members = summary.members.flatMap(({ name, rates }) => (rates ? [[...rateCells(rates), shown(name)]] : []));
  const tables = dimensions.map((dimension) => {
    const top = summary[dimension].slice(0, limit);
    const isKey = dimension === "keys" || dimension === "prefixes";
    const rows = top.map(({ name, rates }) => [...rateCells(rates), nameText(name, isKey && isHex)]);
    const error = largestLoadError(top);
    if (error !== undefined) rows.push([...rateCells(error).map((cell) => `+${cell}`), "(largest error)"]);
    return { heading: [...RATE_HEADING, TITLES[dimension]], rows, numbers: RATE_HEADING.length };
  });
  const slow = summary.slow
    .slice(0, limit)
    .map((one) => [
      ...[`${formatCount(one.durationMs / 1000)} s`, formatCount(one.rowsScanned), formatBytes(one.bytes)],
      ...[`${shown(one.method)}${one.error === "" ? "" : " failed"}`, ...clientCells(one), keyText(one.key)],
    ]);
  const watchers = summary.watchers
    .slice(0, limit)
    .map((one) => [
      formatCount(one.revisionsBehind),
      one.isBlocked ? "yes" : "no",
      ...clientCells(one),
      keyText(one.key),
    ]);
  const holders = summary.holders
    .slice(0, limit)
    .map((one) => [
      formatBytes(one.bytes),
      ...[one.connections, one.streams + one.observers, one.watches, one.locks].map(formatCount),
      ...clientCells(one),
    ]);
  const total = [...rateCells(summary.total), "(all)"];
  const client = ["MEMBER", "CLIENT", "KEY"];
  return [
    {
      heading: [...RATE_HEADING, "MEMBER"],
      rows: limit > 3 ? [...members, total] : [total],
      numbers: RATE_HEADING.length,
    },
    ...tables,
    { heading: ["TOOK", "ROWS", "BYTES", "SLOW REQUEST", ...client], rows: slow, numbers: 3 },
    { heading: ["WATCH LAG", "BLOCKED", ...client], rows: watchers, numbers: 1 },
    { heading: ["HOLDS", "CONNS", "STREAMS", "WATCHES", "LOCKS", "MEMBER", "CLIENT"], rows: holders, numbers: 5 },
    ...ruleSections(summary).map((section) => ({ ...section, rows: section.rows.slice(0, limit) })),
  ].filter(({ rows }) => rows.length > 0);
}

function ruleSections({ limits, auditPolicy, warnings, members }: Summary): Section[] {
  const reporting = members.filter(({ rates }) => rates !== undefined).length;
  const where = (names: readonly string[]): string => (names.length === reporting ? "all" : shown(names.join(",")));
  const cells = (rule: RuleTotal, ...counts: number[]): Cells => [
    ...[rule.matched, ...counts].map(formatCount),
    ...[shown(rule.action), where(rule.members), shown(rule.name)],
  ];
  return [
    {
      heading: ["MATCHED", "DELAYED", "REFUSED", "MODE", "MEMBERS", "LIMIT"],
      rows: limits.map((rule) => cells(rule, rule.delayed, rule.refused)),
      numbers: 3,
    },
    {
      heading: ["MATCHED", "ACTION", "MEMBERS", "AUDIT RULE"],
      rows: auditPolicy.map((rule) => cells(rule)),
      numbers: 1,
    },
    { heading: ["MEMBERS", "WARNING"], rows: warnings.map((one) => [where(one.members), shown(one.text)]), numbers: 0 },
  ];
}

/** Aligns a table. Names come last, so a long name is cut at the screen's edge and does not shift other columns. */
function tableLines({ heading, rows, numbers }: Section): string[] {
  const last = heading.length - 1;
  const all = [heading, ...rows].map((row) => row.map((cell, i) => (i < last ? fitted(cell, MAX_TEXT_COLUMNS) : cell)));
  const widths = heading.map((_, i) =>
    Math.max(i < numbers ? NUMBER_COLUMNS : 0, ...all.map((row) => columnsOf(row[i]!))),
  );
  const padded = (cell: string, i: number): string => {
    const padding = i === last ? "" : " ".repeat(widths[i]! - columnsOf(cell));
    return i < numbers ? padding + cell : cell + padding;
  };
  return all.map((row) => row.map(padded).join("  "));
}

function clientCells({ member, user, address }: Readonly<Record<"member" | "user" | "address", string>>): string[] {
  return [shown(member), shown([user, address].filter((part) => part !== "").join("@") || "-")];
}

function nameText({ text, isRange, isCut }: LoadName, isHex: boolean): string {
  const name = isHex ? text.toHex().replaceAll(/../g, "\\x$&") : shown(text);
  return `${name || "(none)"}${isCut ? ELLIPSIS : ""}${isRange ? " (range)" : ""}`;
}

function rateCells(rates: LoadRates): string[] {
  return LOAD_MEASURES.map((m) => (m.startsWith("bytes") ? formatBytes(Math.ceil(rates[m])) : formatCount(rates[m])));
}

/** Formats a number in at most six characters, such as 0.02, 3.1, 250, 12000 or 1.2M. */
function formatCount(count: number): string {
  if (count >= 999_500) return `${Number((count / 1e6).toPrecision(3))}M`;
  return `${count >= 10 ? Math.round(count) : Number(count.toFixed(count < 1 ? 2 : 1))}`;
}

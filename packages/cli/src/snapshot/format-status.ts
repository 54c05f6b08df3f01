/** The figures of a snapshot file as text, in the forms of `etcdutl --write-out`. */
import { unreachable } from "@quorate/base";
import { printable } from "@quorate/flags";
import type { SnapshotStatus } from "./status.ts";

export const STATUS_FORMATS = ["simple", "fields", "json", "table"] as const;
export type StatusFormat = (typeof STATUS_FORMATS)[number];

/** Ends in a newline. */
export function formatStatus(status: SnapshotStatus, format: StatusFormat): string {
  const { hash, revision, totalKeys: totalKey, totalBytes: totalSize } = status;
  const version = status.version && printable(status.version);
  switch (format) {
    case "simple":
      return `${columnsOf(status)
        .map(([, value]) => value)
        .join(", ")}\n`;
    case "fields": {
      const fields = { Hash: hash, Revision: revision, Keys: totalKey, Size: totalSize, Version: version };
      return Object.entries(fields)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => `"${name}" : ${value}\n`)
        .join("");
    }
    case "json":
      return `${JSON.stringify({ hash, revision, totalKey, totalSize, version })}\n`;
    case "table":
      return tableOf(columnsOf(status));
    default:
      return unreachable(format);
  }
}

type Column = readonly [title: string, value: string];

function columnsOf({ hash, revision, totalKeys, totalBytes, version }: SnapshotStatus): readonly Column[] {
  const columns: Column[] = [
    ["hash", hash.toString(16)],
    ["revision", `${revision}`],
    ["total keys", `${totalKeys}`],
    ["total size", formatBytes(totalBytes)],
  ];
  return version === undefined ? columns : [...columns, ["version", printable(version)]];
}

/** One row, to the right, below titles in the middle. */
function tableOf(columns: readonly Column[]): string {
  const widths = columns.map(([title, value]) => Math.max(title.length, value.length));
  const rule = (left: string, between: string, right: string): string =>
    `${left}${widths.map((width) => "\u2500".repeat(width + 2)).join(between)}${right}\n`;
  const row = (cells: readonly string[]): string => `\u2502${cells.map((cell) => ` ${cell} `).join("\u2502")}\u2502\n`;
  const titles = columns.map(([title], i) => centred(title.toUpperCase(), widths[i] ?? 0));
  const values = columns.map(([, value], i) => value.padStart(widths[i] ?? 0));
  return (
    rule("\u250c", "\u252c", "\u2510") +
    row(titles) +
    rule("\u251c", "\u253c", "\u2524") +
    row(values) +
    rule("\u2514", "\u2534", "\u2518")
  );
}

function centred(text: string, width: number): string {
  return text.padStart(text.length + Math.floor((width - text.length) / 2)).padEnd(width);
}

const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"] as const;

/** Bytes for people: two digits at least, by thousands. */
export function formatBytes(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  let exponent = 0;
  while (exponent < UNITS.length - 1 && bytes >= 1_000 ** (exponent + 1)) exponent++;
  const value = Math.floor((bytes / 1_000 ** exponent) * 10 + 0.5) / 10;
  // Go rounds a half to the even number.
  const whole = value % 1 === 0.5 ? 2 * Math.round(value / 2) : Math.round(value);
  return `${value < 10 ? value.toFixed(1) : whole} ${UNITS[exponent]}`;
}

/**
 * The ledger: a Markdown table of what has been simulated, with one row per date and version, and the fault counts by
 * kind. It is stored only in its page, between two markers, and updated in place.
 */
import { CodedError } from "@quorate/base";
import { FAULT_KINDS } from "../plan/faults.ts";
import type { FaultKind } from "../plan/plan.ts";
import { addFaults, faultCount, grouped, type Totals } from "./totals.ts";

const BEGIN = "<!-- ledger: written by `npm run sim -- --seeds N --ledger` -->";
const END = "<!-- /ledger -->";
export const EMPTY_LEDGER: string = `${BEGIN}\n${END}\n`;

/** The page lacks the markers, or the text between them is not a ledger. */
export class LedgerError extends CodedError<{ readonly code: "LEDGER" }> {
  constructor(message: string) {
    super(message, { code: "LEDGER" });
  }
}

/** The numeric columns, in order. */
const COLUMNS = [
  "seeds",
  "simulated hours",
  "operations checked",
  "faults",
  "leader changes",
  "snapshots installed",
  "membership changes",
] as const;

type Row = { readonly date: string; readonly version: string; readonly sums: readonly number[] };
type Ledger = { readonly rows: readonly Row[]; readonly faults: Totals["faults"] };

/** `version` is a commit or a release. */
export type LedgerRun = { readonly date: string; readonly version: string; readonly totals: Totals };

/**
 * Returns the page with a run added to the row of its date and version, or as a new row.
 * @throws LedgerError if the page has no readable ledger.
 */
export function addToLedger(page: string, { date, version, totals }: LedgerRun): string {
  const begin = page.indexOf(BEGIN);
  const end = page.indexOf(END);
  if (begin < 0 || end < begin) throw new LedgerError("the page has no ledger markers");
  const ledger = parseLedger(page.slice(begin + BEGIN.length, end));
  const sums = [
    totals.seeds,
    Math.round(totals.simulatedMs / 36_000) / 100,
    totals.operations,
    faultCount(totals),
    totals.leaderChanges,
    totals.snapshotsInstalled,
    totals.membershipChanges,
  ];
  const text = formatLedger({
    rows: addRow(ledger.rows, { date, version, sums }),
    faults: addFaults(ledger.faults, totals.faults),
  });
  return `${page.slice(0, begin + BEGIN.length)}\n\n${text}\n${page.slice(end)}`;
}

function addRow(rows: readonly Row[], row: Row): Row[] {
  const at = rows.findIndex(({ date, version }) => date === row.date && version === row.version);
  if (at < 0) return [...rows, row];
  return rows.with(at, { ...row, sums: added(rows[at]!.sums, row.sums) });
}

function added(a: readonly number[], b: readonly number[]): number[] {
  return a.map((sum, i) => Math.round((sum + (b[i] ?? 0)) * 100) / 100);
}

function formatLedger({ rows, faults }: Ledger): string {
  const all = rows.reduce<readonly number[]>(
    (sum, row) => added(sum, row.sums),
    COLUMNS.map(() => 0),
  );
  const lines = [
    `| date | version | ${COLUMNS.join(" | ")} |`,
    `| --- | --- | ${COLUMNS.map(() => "---:").join(" | ")} |`,
    ...rows.map(({ date, version, sums }) => formatRow(date, version, sums)),
    formatRow("all", "", all),
    "",
    "| fault | injected |",
    "| --- | ---: |",
    ...FAULT_KINDS.map((kind) => `| ${kind} | ${grouped(faults[kind] ?? 0)} |`),
    "",
  ];
  return lines.join("\n");
}

function formatRow(date: string, version: string, sums: readonly number[]): string {
  return `| ${date} | ${version} | ${sums.map(formatNumber).join(" | ")} |`;
}

function formatNumber(value: number): string {
  const [whole = "", fraction] = String(value).split(".");
  return fraction === undefined ? grouped(value) : `${grouped(Number(whole))}.${fraction}`;
}

function parseLedger(text: string): Ledger {
  const rows: Row[] = [];
  const faults: Partial<Record<FaultKind, number>> = {};
  for (const line of text.split("\n").filter((each) => each.startsWith("|"))) {
    const cells = line
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim());
    const [first = "", second = "", ...sums] = cells;
    if (first === "date" || first === "fault" || first === "---" || first === "all") continue;
    if (cells.length === COLUMNS.length + 2) rows.push({ date: first, version: second, sums: sums.map(parseNumber) });
    else if (cells.length === 2 && isFaultKind(first)) faults[first] = parseNumber(second);
    else throw new LedgerError(`invalid ledger row: ${line}`);
  }
  return { rows, faults };
}

function isFaultKind(text: string): text is FaultKind {
  return FAULT_KINDS.some((kind) => kind === text);
}

function parseNumber(cell: string): number {
  const value = Number(cell.replaceAll(",", ""));
  if (cell === "" || !Number.isFinite(value)) throw new LedgerError(`invalid number in the ledger: ${cell}`);
  return value;
}

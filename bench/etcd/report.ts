/** The table of a run, for the terminal and for bench/RESULTS.md, and the machine that it ran on. */
import { execFileSync } from "node:child_process";
import { closeSync, fdatasyncSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { cpus, loadavg, release, totalmem } from "node:os";
import { join, resolve } from "node:path";
import { percentile } from "../measure.ts";
import { type Figures, median, verdict } from "./figures.ts";
import { withHeadlines } from "./headlines.ts";
import { COLUMNS, mergeResults } from "./page.ts";
import type { Row } from "./rows.ts";
import type { Side } from "./sides.ts";

const ROOT = resolve(import.meta.dirname, "../..");
export const PAGE: string = join(ROOT, "bench/RESULTS.md");
export const README: string = join(ROOT, "README.md");
/** These pages have the table of headlines. */
export const HEADLINE_PAGES: readonly string[] = [README, join(ROOT, "docs/guides/performance.md")];
const HEAD = [...COLUMNS, "must", "aim", ""];
const SYNCS = 200;
const SYNC_BYTES = 512;

export type Machine = {
  readonly cores: number;
  readonly model: string;
  readonly memoryGb: number;
  readonly kernel: string;
  readonly node: string;
  /** The median time of a 512-byte append with fdatasync, in the data folder. */
  readonly syncMicros: number;
  /** The load average covers the minute before the run. Above a few tenths, the machine is not idle. */
  readonly load: number;
};

export function describeMachine(folder: string): Machine {
  const cores = cpus();
  return {
    cores: cores.length,
    model: cores[0]?.model.trim() ?? "unknown",
    memoryGb: totalmem() / 2 ** 30,
    kernel: release(),
    node: process.version,
    syncMicros: measureSync(join(folder, "fdatasync")),
    load: loadavg()[0] as number,
  };
}

function measureSync(path: string): number {
  const fd = openSync(path, "w");
  const bytes = new Uint8Array(SYNC_BYTES);
  const micros: number[] = [];
  for (let i = 0; i < SYNCS; i++) {
    const startedAt = performance.now();
    writeSync(fd, bytes);
    fdatasyncSync(fd);
    micros.push((performance.now() - startedAt) * 1_000);
  }
  closeSync(fd);
  rmSync(path);
  return percentile(micros, 0.5);
}

/** Returns the results for the terminal, followed by a table for each further system of the run. */
export function textTable(run: Run): string {
  const results = measuredRows(run).map((row) => [...cellsOf(row, run), ...goalsOf(row, run.figures)]);
  const sides: Side[] = run.names["etcd-3.5"] === undefined ? ["also"] : ["etcd-3.7", "etcd-3.5", "also"];
  return [padded(HEAD, results), ...sides.flatMap((side) => comparisonWith(side, run))].join("\n\n");
}

/** Returns no table if `side` was not measured. The count of rounds helps to tell a real difference from noise. */
function comparisonWith(side: Side, { rows, figures, names }: Run): string[] {
  const lines = rows.flatMap((row) => {
    const ratios = figures.ratios(row.name, side);
    const ratio = median(ratios);
    if (ratio === undefined) return [];
    const isWorse = (one: number): boolean => (row.isMoreBetter ? one < 1 : one > 1);
    const remark = isWorse(ratio) ? `worse in ${ratios.filter(isWorse).length} of ${ratios.length} rounds` : "";
    const both = [formatFigure(figures, "ours", row), formatFigure(figures, side, row)];
    return [[row.name, row.work, ...both, formatRatios(ratios), remark]];
  });
  if (lines.length === 0) return [];
  return [`against ${names[side]}:\n${padded(["row", "work", "Quorate", "other", "ratio", ""], lines)}`];
}

function padded(head: readonly string[], rows: readonly string[][]): string {
  const lines = [head, ...rows];
  const widths = head.map((_, column) => Math.max(...lines.map((line) => (line[column] as string).length)));
  const isText = (column: number): boolean => column < 2 || column === head.length - 1;
  const pad = (cell: string, column: number): string =>
    isText(column) ? cell.padEnd(widths[column] as number) : cell.padStart(widths[column] as number);
  return lines.map((line) => line.map(pad).join("  ").trimEnd()).join("\n");
}

function measuredRows({ rows, figures }: Run): Row[] {
  return rows.filter(({ name }) => figures.values("ours", name).length > 0);
}

/** The median of the rounds' ratios can differ from the ratio of the two medians, but their range includes both. */
function formatRatios(ratios: readonly number[]): string {
  return formatRounds(ratios, (ratio) => ratio.toFixed(ratio < 0.01 ? 3 : 2)) ?? "-";
}

function cellsOf(row: Row, { figures, names }: Run): string[] {
  const baseline = figures.baselineOf(row.name);
  const ratios = figures.ratios(row.name);
  const comparison = ratios.length === 0 ? ["-", "-"] : [formatRatios(ratios), names[baseline] ?? "-"];
  const rounds = ratios.length || figures.values("ours", row.name).length;
  const both = [formatFigure(figures, "ours", row), formatFigure(figures, baseline, row)];
  return [row.name, row.work, ...both, ...comparison, String(rounds)];
}

/** Only the terminal shows goals. */
function goalsOf(row: Row, figures: Figures): string[] {
  const bound = row.isMoreBetter ? ">=" : "<=";
  const goal = (value: number | undefined): string => (value === undefined ? "-" : `${bound} ${value}x`);
  const must = row.mustBe === undefined ? goal(row.must) : `<= ${row.mustBe} ${row.unit}`;
  const outcome = verdict(row, median(figures.ratios(row.name)), median(figures.values("ours", row.name)));
  return [must, goal(row.aim), outcome ?? "-"];
}

export function formatFigure(figures: Figures, side: Side, row: Row): string {
  const text = formatRounds(figures.values(side, row.name), (value) => value.toFixed(value < 100 ? 1 : 0));
  return text === undefined ? "-" : `${text} ${row.unit}`.replace(" /s", "/s");
}

/** The median, and the range of the rounds if they differ by more than a tenth. */
function formatRounds(values: readonly number[], text: (value: number) => string): string | undefined {
  const middle = median(values);
  if (middle === undefined) return undefined;
  const [least, greatest] = [Math.min(...values), Math.max(...values)];
  return text(middle) + (greatest > least * 1.1 ? ` (${text(least)}-${text(greatest)})` : "");
}

export function machineText(machine: Machine): string {
  const { cores, model, memoryGb, kernel, node, syncMicros, load } = machine;
  const hardware = `${cores} cores (${model}), ${memoryGb.toFixed(0)} GB, Linux ${kernel}, Node ${node}`;
  return `${hardware}, append and fdatasync ${syncMicros.toFixed(0)} us, load average before ${load.toFixed(1)}`;
}

export type Run = {
  readonly figures: Figures;
  readonly machine: Machine;
  readonly rows: readonly Row[];
  readonly names: Readonly<Partial<Record<Side, string>> & { ours: string }>;
  /** The command line of the run, as it was typed. */
  readonly command: string;
  readonly at: Date;
};

/** The commit that is checked out. Changed documentation, such as the results of the previous run, does not make it dirty. */
export function currentCommit(): string {
  const git = (...args: string[]): string => execFileSync("git", args, { cwd: ROOT, encoding: "utf8" }).trim();
  const isDirty = git("diff", "--name-only", "HEAD", "--", ":!*.md") !== "";
  return git("describe", "--always") + (isDirty ? "-dirty" : "");
}

/** Replaces the measured rows in bench/RESULTS.md. */
export function writePage(run: Run, commit: string): void {
  const date = run.at.toISOString().slice(0, 10);
  const note = `\`${run.command}\`, ${date}, ${run.names.ours} at ${commit}. ${machineText(run.machine)}.`;
  const rows = measuredRows(run).map((row) => cellsOf(row, run));
  writeFileSync(PAGE, mergeResults(readFileSync(PAGE, "utf8"), rows, note));
}

/** Rewrites the tables of headlines from the results in bench/RESULTS.md. */
export function writeHeadlines(): void {
  const results = readFileSync(PAGE, "utf8");
  for (const path of HEADLINE_PAGES) writeFileSync(path, withHeadlines(readFileSync(path, "utf8"), results));
}

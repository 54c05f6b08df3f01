/** Generates the table of speed in the README and the manual. Every figure in it comes from bench/RESULTS.md. */
import { recordedCell, sectionOf } from "./page.ts";
import type { RowName } from "./rows.ts";

const BEGIN = "<!-- results: generated from bench/RESULTS.md -->";
/** The median of three rounds is the first that one disturbed round cannot decide. */
const LEAST_ROUNDS = 3;

/** The README quotes these rows, under these descriptions. */
const HEADLINES: readonly (readonly [row: RowName, description: string])[] = [
  ["put3", "writes at the peak"],
  ["get3", "linearizable reads at the peak"],
  ["failover", "pause after the leader is killed"],
  ["restart", "restart of one member with a large store"],
  ["load-cpu", "CPU time in a minute of 150 writes a second"],
  ["idle", "resident memory of an empty member"],
];

/** These loads are also measured as Go clients send them, with the generator's CPU in a further row. */
const WITH_DEADLINES: Readonly<Partial<Record<RowName, RowName>>> = { put3: "put3-go", get3: "get3-go" };
/** A generator that uses this percentage of a core limits the rate. */
const SATURATED_PERCENT = 90;

/**
 * Returns the README with the table that follows from `page`.
 * @throws Error if a quoted row has too few rounds.
 */
export function withHeadlines(readme: string, page: string): string {
  checkRounds(page);
  const [begin, end] = sectionOf(readme, BEGIN);
  const lines = HEADLINES.map(([row, description]) => lineOf(page, quotedRowOf(page, row), description));
  const table = ["| | Quorate | etcd |", "|---|---|---|", ...lines].join("\n");
  return [readme.slice(0, begin) + BEGIN, table, readme.slice(end)].join("\n\n");
}

/** Of the two forms of a load, the one with the lower ratio is quoted, unless its generator limits it. */
function quotedRowOf(page: string, row: RowName): RowName {
  const other = WITH_DEADLINES[row];
  if (other === undefined) return row;
  const figure = (name: RowName, column: string): number => Number.parseFloat(recordedCell(page, name, column) ?? "");
  const isUsable =
    figure(other, "rounds") >= LEAST_ROUNDS && figure(`${other}-gen` as RowName, "Quorate") < SATURATED_PERCENT;
  return isUsable && figure(other, "ratio") < figure(row, "ratio") ? other : row;
}

function checkRounds(page: string): void {
  const quoted = HEADLINES.map(([row]) => row);
  const lacking = quoted.filter((row) => Number(recordedCell(page, row, "rounds") ?? 0) < LEAST_ROUNDS);
  if (lacking.length === 0) return;
  throw new Error(`a headline needs ${LEAST_ROUNDS} rounds: npm run bench -- etcd --write --rows ${lacking.join(",")}`);
}

function lineOf(page: string, row: RowName, description: string): string {
  const version = quote(page, row, "baseline is").replace("etcd ", "");
  return `| ${description} | ${quote(page, row, "Quorate")} | ${quote(page, row, "baseline")} (${version}) |`;
}

/** Returns one cell of the results as prose, without the range of its rounds. */
function quote(page: string, row: RowName, column: string): string {
  const cell = recordedCell(page, row, column);
  if (cell === undefined) throw new Error(`the result for ${row} has no column ${column}`);
  return cell.replace(/ \([\d.-]+\)/, "").replace(/\B(?=(\d{3})+\b)/g, ",");
}

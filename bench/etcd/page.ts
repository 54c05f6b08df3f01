/**
 * Merges the rows of a run into the results of bench/RESULTS.md. A numbered note describes each run. If the
 * rows come from several runs, a last column names each row's note.
 */
import { GROUPS, type RowName } from "./rows.ts";

const BEGIN = "<!-- results: written by the command below -->";
const END = "<!-- /results -->";

export const COLUMNS: readonly string[] = ["row", "work", "Quorate", "baseline", "ratio", "baseline is", "rounds"];

/** A row's cells, in the order of `COLUMNS`. */
type Cells = readonly string[];
/** The results are indexed by the name of their row. */
type Results = Map<string | undefined, { readonly cells: Cells; readonly note: string }>;

/**
 * Replaces these rows and keeps the others.
 * @throws Error if the page has no section for results.
 */
export function mergeResults(page: string, rows: readonly Cells[], note: string): string {
  const [begin, end] = sectionOf(page);
  const results = parse(page.slice(begin, end));
  for (const cells of rows) results.set(cells[0], { cells, note });
  return [page.slice(0, begin) + BEGIN, ...render(results), page.slice(end)].join("\n\n");
}

/** Returns a cell that the page records for a row, or undefined if the row has not been measured. */
export function recordedCell(page: string, row: RowName, column: string): string | undefined {
  return parse(page.slice(...sectionOf(page))).get(row)?.cells[COLUMNS.indexOf(column)];
}

/**
 * Returns the offsets of the two comments that enclose a page's generated text.
 * @throws Error if one is missing.
 */
export function sectionOf(page: string, opening: string = BEGIN): [begin: number, end: number] {
  const [begin, end] = [page.indexOf(opening), page.indexOf(END)];
  if (begin < 0 || end < begin) throw new Error("the page has no section for results");
  return [begin, end];
}

function parse(section: string): Results {
  const notes = new Map([...section.matchAll(/^(\d+)\. (.*)$/gm)].map(([, number, note]) => [number, note]));
  const results: Results = new Map();
  for (const [, line = ""] of section.matchAll(/^\| (.*) \|$/gm)) {
    const cells = line.split(" | ");
    const number = notes.size > 1 ? cells.pop() : "1";
    results.set(cells[0], { cells, note: notes.get(number) ?? "unknown" });
  }
  return results;
}

/** Returns the paragraphs of the section: one table, with a title row for each group, and the notes. */
function render(results: Results): string[] {
  const groups = GROUPS.map(({ name, title, rows }) => ({
    heading: `**${title}**`,
    name: `**${name}**`,
    rows: rows.flatMap((row) => results.get(row.name) ?? []),
  })).filter(({ rows }) => rows.length > 0);
  const notes = [...new Set(groups.flatMap(({ rows }) => rows.map(({ note }) => note)))];
  const withRun = (cells: Cells, run: string): Cells => (notes.length > 1 ? [...cells, run] : cells);
  const head = withRun(COLUMNS, "run");
  const body = groups.flatMap(({ name, heading, rows }) => [
    [name, heading],
    ...rows.map(({ cells, note }) => withRun(cells, `${notes.indexOf(note) + 1}`)),
  ]);
  const lineOf = (cells: Cells): string => `| ${cells.join(" | ")} |`;
  const table = [lineOf(head), `|${"---|".repeat(head.length)}`, ...body.map(lineOf)].join("\n");
  return [table, "### How they were measured", notes.map((note, i) => `${i + 1}. ${note}`).join("\n")];
}

/** Generates the README's table of speed. Every measured figure in it comes from the results in docs/guides/performance.md. */
import { recordedCell, sectionOf } from "./page.ts";
import type { RowName } from "./rows.ts";

const BEGIN = "<!-- results: generated from docs/guides/performance.md -->";
/** The median of three rounds is the first that one disturbed round cannot decide. */
const LEAST_ROUNDS = 3;

/** A claim quotes one row of the results. In its text, `{COLUMN}` stands for that row's figure in the column. */
type Claim = readonly [row: RowName, text: string];

const CLAIMS_BY_LOAD: Readonly<Record<string, readonly Claim[]>> = {
  "at the peak": [
    ["put3", "{ratio} the puts of one key"],
    ["kube", "{ratio} the Kubernetes-style writes of 2 KB"],
    ["get3", "{ratio} the linearizable reads of one key"],
  ],
  "large Kubernetes objects (2 to 20 KB) at full speed": [["steady-rate", "{ratio} the updates"]],
  "one write at a time": [["lone3", "{ratio} the puts"]],
  "a killed leader": [["failover", "writes resume after {Quorate} instead of {baseline}"]],
  "a silent leader": [["silent", "writes resume after {Quorate} instead of {baseline}"]],
  "lease renewals over mutual TLS": [
    ["lease-cpu", "{ratio} the CPU"],
    ["lease-p99", "{ratio} the p99 latency"],
  ],
  "a repeated compaction": [["recompact", "a {work} takes {Quorate} instead of {baseline}"]],
  "an ordinary day of 150 writes a second": [
    ["load-cpu", "{ratio} the CPU"],
    ["load-disk", "{ratio} the disk writes"],
    ["load-anon", "{ratio} the anonymous memory"],
    ["load-p99", "{ratio} the p99 latency"],
  ],
  "that day with a slow disk": [["slow-load-p99", "a p99 latency of {Quorate} instead of {baseline}"]],
  "nearly idle": [
    ["quiet-cpu", "{ratio} the CPU"],
    ["quiet-disk", "{ratio} the disk writes"],
  ],
  "a new leader": [["idle", "{Quorate} of resident memory instead of {baseline}"]],
  "one large member": [
    ["anon", "{ratio} the {work}"],
    ["restart", "a restart in {Quorate} instead of {baseline}"],
  ],
};

/** Returns the README with the table that follows from `page`. @throws Error if a quoted row has too few rounds. */
export function withHeadlines(readme: string, page: string): string {
  checkRounds(page);
  const [begin, end] = sectionOf(readme, BEGIN);
  const lines = Object.entries(CLAIMS_BY_LOAD).map(([load, claims]) => lineOf(page, load, claims));
  const table = ["| load | Quorate | against | rounds |", "|---|---|---|---|", ...lines].join("\n");
  return [readme.slice(0, begin) + BEGIN, table, readme.slice(end)].join("\n\n");
}

function checkRounds(page: string): void {
  const quoted = Object.values(CLAIMS_BY_LOAD).flatMap((claims) => claims.map(([row]) => row));
  const lacking = quoted.filter((row) => Number(recordedCell(page, row, "rounds") ?? 0) < LEAST_ROUNDS);
  if (lacking.length === 0) return;
  throw new Error(`a headline needs ${LEAST_ROUNDS} rounds: npm run bench -- etcd --write --rows ${lacking.join(",")}`);
}

function lineOf(page: string, load: string, claims: readonly Claim[]): string {
  const texts = claims.map(([row, text]) =>
    text.replace(/\{(\w+)\}/g, (_, column: string) => quote(page, row, column)),
  );
  const distinct = (column: string): string => [...new Set(claims.map(([row]) => quote(page, row, column)))].join(", ");
  return `| ${load} | ${texts.join(", ")} | ${distinct("baseline is")} | ${distinct("rounds")} |`;
}

/** Returns one cell of the results as prose, without the range of its rounds. */
function quote(page: string, row: RowName, column: string): string {
  const cell = recordedCell(page, row, column);
  if (cell === undefined) throw new Error(`the result for ${row} has no column ${column}`);
  return cell.replace(/ \([\d.-]+\)/, "").replace(/(?<=\d)x$/, " times");
}

/**
 * `npm run bench -- etcd`: puts the same loads on etcd and on Quorate in turns, and reports ratios. See
 * bench/README.md.
 */
import { mkdtempSync, readFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { freeBytesNow } from "@quorate/storage";
import { removeFolder } from "@quorate/testkit";
import { SCENARIOS } from "./catalogue.ts";
import { Figures } from "./figures.ts";
import { listRows } from "./methods.ts";
import { parseOptions } from "./options.ts";
import { currentCommit, describeMachine, machineText, PAGE, textTable, writeHeadlines, writePage } from "./report.ts";
import { type Bench, runRounds } from "./rounds.ts";
import { ROWS, type RowName, rowsNamed, withSize } from "./rows.ts";
import type { Scale } from "./scale.ts";
import { findEntrants } from "./sides.ts";
import { findH2load, findSubject, PlainError } from "./systems.ts";
import { probeDisk } from "./workloads/disk.ts";

/** Free disk space per byte of values: the backend, the WAL and a reserve. */
const DISK_FACTOR = 1.5;

function log(line: string): void {
  process.stdout.write(`${line}\n`);
}

/**
 * A run of only some rows can leave the headlines as they are. Their test fails until the other rows have been
 * measured.
 */
function updateHeadlines(): void {
  try {
    writeHeadlines();
    log("the headlines are updated");
  } catch (error) {
    log(`the headlines are unchanged: ${messageOf(error)}`);
  }
}

function fitToDisk(scale: Scale, folder: string): Scale {
  const scaleGb = Math.floor(freeBytesNow(folder) / DISK_FACTOR / 1e8) / 10;
  if (scaleGb >= scale.scaleGb) return scale;
  if (scaleGb === 0) throw new PlainError(`the disk of ${folder} is full`);
  log(`note: the disk is too small for ${scale.scaleGb} GB; using ${scaleGb} GB`);
  return { ...scale, scaleGb };
}

async function main(args: string[]): Promise<void> {
  const options = parseOptions(args);
  if (options.list) return log(listRows(options.scale));
  const folder = mkdtempSync(join(tmpdir(), "quorate-bench-"));
  process.on("exit", () => removeFolder(folder));
  const { disk, omissions } = probeDisk(folder, options.rows);
  const leftOut = new Set(omissions.flatMap(({ rows }) => rows));
  const wants = (...anyOf: RowName[]): boolean => anyOf.some((row) => options.rows.has(row) && !leftOut.has(row));
  const ours = findSubject();
  const scale = wants(...rowsNamed("big")) ? fitToDisk(options.scale, folder) : options.scale;
  const rows = ROWS.filter(({ name }) => wants(name)).map((row) => withSize(row, scale));
  const entrants = findEntrants(
    rows.map(({ name }) => name),
    ours,
    { ...options, page: readFileSync(PAGE, "utf8") },
  );
  const names = Object.fromEntries(entrants.map(({ side, system }) => [side, system.name]));
  const [figures, machine] = [new Figures(), describeMachine(folder)];
  const command = `npm run bench -- etcd ${args.join(" ")}`.replaceAll(` ${homedir()}/`, " ~/");
  const run = { figures, machine, rows, names: { ...names, ours: ours.name }, command, at: new Date() };
  const commit = options.write ? currentCommit() : undefined;
  // An interrupted run keeps the rounds that it has finished.
  const afterRound = (): void => {
    if (commit !== undefined) writePage(run, commit);
  };
  const bench: Bench = { scale, figures, h2load: findH2load(), disk, folder, log, failures: [], afterRound };
  const skips = omissions.map(({ rows, reason }) => `SKIPPED ${rows.join(", ")}: ${reason}`);
  log([machineText(machine), ...skips].join("\n"));
  for (const scenario of SCENARIOS) await runRounds(bench, scenario, entrants);
  log([`\n${machineText(machine)}\n`, textTable(run), ...skips].join("\n"));
  if (options.write) {
    log("\nwritten to bench/RESULTS.md");
    updateHeadlines();
  }
  if (bench.failures.length > 0) throw new PlainError(`not everything was measured:\n${bench.failures.join("\n")}`);
}

// Exit explicitly, so that the exit handlers run.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => process.exit(1));
try {
  await main(process.argv.slice(2));
  process.exit(0);
} catch (error) {
  process.stderr.write(`${error instanceof PlainError ? error.message : (error as Error).stack}\n`);
  process.exit(1);
}

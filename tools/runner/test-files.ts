/** Finds the test files, and plans the processes that run them. */
import { globSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { ROOT } from "../tidy/repository.ts";
import type { TestProcesses } from "./test-lanes.ts";

export type TestProcess = { readonly name: string; readonly files: readonly string[] };
type Lane = keyof TestProcesses<TestProcess>;

/** Tests that use files, sockets or processes say so in their name, as the code does. */
const TOUCHES_NODE = /\/(node-|process-)[^/]*$|-main\.test\.ts$/;
/** These tests have no deadline and read no clock. */
const ONLY_COMPUTES = [
  /^packages\/(proto|raft|mvcc|machine|member|control|sim|testkit)\/src\/(.+\/)?(?!node-|process-)[^/]+$/,
  /^packages\/storage\/src\/wal\/(?!node-|process-)[^/]+$/,
  /\/node-sim-(seeds|regressions)\.test\.ts$/,
];
/** A file whose outcome depends on getting the processor says so in its first comment, with the reason. */
const RUNS_ALONE = /^ \* Runs alone: \S/m;
/** Slow files go first, so that none is left running alone at the end. */
const IS_SLOW = /\/(process-|node-sim-|install\/node-)[^/]*$/;

/** Returns every test file, in a stable order. */
export function findTestFiles(): string[] {
  const found = globSync("{packages/*/src,tools,bench,suites}/**/*.test.ts", { cwd: ROOT }).map((path) =>
    path.replaceAll(sep, "/"),
  );
  return found.sort((a, b) => Number(IS_SLOW.test(b)) - Number(IS_SLOW.test(a)) || (a < b ? -1 : 1));
}

export function needsOwnProcess(file: string): boolean {
  return TOUCHES_NODE.test(file);
}

export function runsAlone(file: string): boolean {
  return RUNS_ALONE.test(readFileSync(join(ROOT, file), "utf8"));
}

export function planProcesses(files: readonly string[]): TestProcesses<TestProcess> {
  const lanes: Record<Lane, string[]> = { alone: [], computing: [], others: [] };
  for (const file of files) lanes[laneOf(file)].push(file);
  return { alone: group(lanes.alone), computing: group(lanes.computing), others: group(lanes.others) };
}

function laneOf(file: string): Lane {
  if (runsAlone(file)) return "alone";
  return ONLY_COMPUTES.some((kind) => kind.test(file)) ? "computing" : "others";
}

/** The pure tests of a package share a process, because starting one costs more than most of them do. */
function group(files: readonly string[]): TestProcess[] {
  const groups = new Map<string, string[]>();
  for (const file of files) {
    const key = needsOwnProcess(file) ? file : /^(packages\/)?[^/]+/.exec(file)![0];
    groups.set(key, [...(groups.get(key) ?? []), file]);
  }
  return [...groups].map(([key, files]) => ({
    name: files.length === 1 ? files[0]! : `${key}, ${files.length} files`,
    files,
  }));
}

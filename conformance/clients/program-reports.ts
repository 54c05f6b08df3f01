/** Programs in other languages use both servers and print a JSON line per check. This file reads and compares them. */
import type { Outcome } from "../common/children.ts";
import { type Difference, differenceOf, type Part, type PartResult } from "../common/part.ts";
import { type System, startPair } from "../common/system.ts";

const MEMBERS = 3;

/** The report of one check. */
export type ProgramReport = { readonly name: string; readonly saw?: unknown; readonly failed?: string };

/** The reports of a program. If it failed, the last one says so, and where it hung. */
export function reportsOf(program: string, { stdout, stderr, exitCode }: Outcome): ProgramReport[] {
  // Maven prints a colour reset before the first line.
  const lines = Buffer.from(stdout).toString("utf8").match(/\{.*/g) ?? [];
  const reports = lines.map((line) => JSON.parse(line) as ProgramReport);
  if (exitCode !== 0) reports.push({ name: "ends well", failed: `exit code ${exitCode}: ${stderr}` });
  return reports.map((report) => ({ ...report, name: `${program}: ${report.name}` }));
}

/** Starts three members of each server, since membership changes too, runs the programs, and compares the reports. */
export async function testPrograms(
  part: Part,
  use: (system: System) => Promise<readonly ProgramReport[]>,
): Promise<PartResult> {
  const systems = await startPair(part.recipes, MEMBERS);
  try {
    const [expected, actual] = await Promise.all([use(systems[0]), use(systems[1])]);
    const failures = compare(expected, actual);
    const deaths = systems.map((system) => system.deaths()).join("");
    if (deaths !== "") failures.push({ short: "a member ended", whole: deaths });
    return { count: expected.length, unit: "checks", failures };
  } finally {
    await Promise.all(systems.map((system) => system.stop()));
  }
}

function compare(expected: readonly ProgramReport[], actual: readonly ProgramReport[]): Difference[] {
  const failures: Difference[] = [];
  for (const { name, failed } of expected) {
    if (failed !== undefined) failures.push(differenceOf(`${name}, on the reference`, "to hold", failed));
  }
  for (const name of new Set([...expected, ...actual].map((report) => report.name))) {
    const [a, b] = [expected, actual].map((reports) => JSON.stringify(reports.find((report) => report.name === name)));
    if (a !== b) failures.push(differenceOf(name, a, b));
  }
  return failures;
}

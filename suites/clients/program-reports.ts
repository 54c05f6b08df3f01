/** Programs in other languages use both servers and print a JSON line per check. This file reads and compares them. */
import type { CommandResult } from "@quorate/testkit";
import { type Difference, differenceOf, type Part, type PartResult } from "../common/part.ts";
import { deathsOf, type System, withSystems } from "../common/system.ts";

const MEMBERS = 3;

/** The report of one check. */
export type ProgramReport = { readonly name: string; readonly saw?: unknown; readonly failed?: string };

/** The reports of a program. If it failed, the last one says so, and where it hung. */
export function reportsOf(program: string, { stdout, stderr, exitCode }: CommandResult): ProgramReport[] {
  // Maven prints a colour reset before the first line.
  const lines = stdout.match(/\{.*/g) ?? [];
  const reports = lines.map((line) => JSON.parse(line) as ProgramReport);
  if (exitCode !== 0) reports.push({ name: "ends well", failed: `exit code ${exitCode}: ${stderr}` });
  return reports.map((report) => ({ ...report, name: `${program}: ${report.name}` }));
}

/** Starts three members of each server, since membership changes too, runs the programs, and compares the reports. */
export function testPrograms(
  part: Part,
  use: (system: System) => Promise<readonly ProgramReport[]>,
): Promise<PartResult> {
  return withSystems(part.recipes, { size: MEMBERS }, async (systems) => {
    const [expected, actual] = await Promise.all([use(systems[0]), use(systems[1])]);
    const failures = compare(expected, actual);
    const deaths = deathsOf(systems);
    if (deaths !== "") failures.push({ short: "a member ended", whole: deaths });
    return { count: expected.length, unit: "checks", failures };
  });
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

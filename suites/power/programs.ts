/** Runs the system's programs for this suite, and compiles its C files. */
import { join } from "node:path";
import { commandOutput } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { scratchFolder } from "./namespace.ts";

/** The deadline of every wait. It is generous, because other suites keep the machine busy. */
export const WITHIN_MS = 120_000;

const builds = new Map<string, Promise<string>>();

/** Returns the output of a program that must succeed. */
export async function run(program: string, ...args: string[]): Promise<string> {
  return (await commandOutput(program, args, { timeoutMs: WITHIN_MS })).trim();
}

/** Compiles a file of this folder once for each set of flags, and returns the path of the result. */
export function compile(source: string, ...flags: string[]): Promise<string> {
  const output = join(scratchFolder(), `${source}${flags.join("")}.out`);
  const args = ["-O2", "-o", output, join(ROOT, "suites/power", source), ...flags];
  return builds.getOrInsertComputed(output, () => run("cc", ...args).then(() => output));
}

/** Runs the steps and the commands of the suites `artifacts` and `machines`. The first failure ends the run. */
import assert from "node:assert/strict";
import { commandOutput, startCommand } from "@quorate/testkit";

type CommandOptions = Parameters<typeof startCommand>[2];

export const WITHIN_MS = 1_200_000;

/** Prints the step's name and duration once it has succeeded. */
export async function step<T>(name: string, action: () => Promise<T>): Promise<T> {
  const startMs = performance.now();
  const result = await action();
  console.log(`${name.padEnd(64)} ${((performance.now() - startMs) / 1_000).toFixed(1).padStart(6)} s  ok`);
  return result;
}

/** Runs a command that must succeed, and returns its trimmed output. */
export async function run(program: string, args: readonly string[], options: CommandOptions = {}): Promise<string> {
  return (await commandOutput(program, args, { timeoutMs: WITHIN_MS, ...options })).trim();
}

/** Runs a command that must succeed, and shows its output as it comes. */
export async function runVisibly(
  program: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<void> {
  const { child, result } = startCommand(program, args, { timeoutMs: 0, ...options });
  child.stdout?.pipe(process.stdout);
  child.stderr?.pipe(process.stderr);
  assert.equal((await result).exitCode, 0, `${program} has failed`);
}

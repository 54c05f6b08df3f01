/**
 * Builds the wrapper that delays a program's fsync and fdatasync, as a cloud disk does. The wrapper replaces itself
 * with the program, so the process ID, and with it the measured CPU and memory, is the member's. A child serves the
 * delays.
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

const SOURCE = join(import.meta.dirname, "../slow-sync.c");
const DELAY_MICROS = 2_000;
const SYNC_ONCE = "fs.fsyncSync(fs.openSync(process.argv[1]))";
const STEP_LIMIT_MS = 60_000;

/** The words that go before a program's own. */
export type Wrapper = readonly [command: string, ...args: string[]];

/** Builds the wrapper in `folder`, and tries it. Returns the reason if it is unavailable. */
export function buildSlowSync(folder: string, source: string = SOURCE): Wrapper | string {
  const [program, delayFile] = [join(folder, "slow-sync"), join(folder, "sync-delay")];
  writeFileSync(delayFile, `${DELAY_MICROS}\n`);
  const failure =
    failureOf("cc", ["-O2", "-pthread", "-o", program, source]) ??
    failureOf(program, [delayFile, process.execPath, "-e", SYNC_ONCE, delayFile]);
  return failure ?? [program, delayFile];
}

function failureOf(command: string, args: readonly string[]): string | undefined {
  const { status, error, stderr } = spawnSync(command, args, { encoding: "utf8", timeout: STEP_LIMIT_MS });
  return status === 0 ? undefined : `${command} failed: ${error?.message ?? stderr.trim().split("\n")[0]}`;
}

/**
 * Measures the CPU time of a test process, with that of the programs it starts. Only Linux reports the time of other
 * processes, and a process that outlives its parent is missed. Every test process loads this file, so it imports little.
 */
import { readFileSync, writeFileSync } from "node:fs";

const MS_PER_TICK = 10;

/** Writes the milliseconds to `path` when this process exits. */
export function saveCpuTimeAtExit(path: string): void {
  process.once("exit", () => {
    const { user, system } = process.cpuUsage();
    writeFileSync(path, `${Math.max((user + system) / 1_000, treeMs(`${process.pid}`))}`);
  });
}

/** The time of a process, of the children that it has waited for, and of those that still exist. */
function treeMs(pid: string): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    // The name in parentheses may contain anything. Fields 14 to 17 are utime, stime, cutime and cstime.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    return childrenOf(pid).reduce((sum, child) => sum + treeMs(child), ticks * MS_PER_TICK);
  } catch {
    // The process has just exited, or this system has no /proc.
    return 0;
  }
}

function childrenOf(pid: string): string[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").match(/\d+/g) ?? [];
  } catch {
    // Some kernels are built without this file.
    return [];
  }
}

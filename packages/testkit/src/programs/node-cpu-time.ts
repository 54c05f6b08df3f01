/** Reads the CPU time of another process, for all its threads together. Linux only. */
import { readFileSync } from "node:fs";

/** USER_HZ: ticks a second in /proc/PID/stat; 100 on every architecture that Node runs on. */
const TICKS_PER_SECOND = 100;

/** Seconds of CPU, user and system, since the process started. In steps of 10 ms. */
export function cpuSeconds(pid: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, "latin1");
  // The name in parentheses may contain anything, so count from its end. utime is field 14, stime field 15.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

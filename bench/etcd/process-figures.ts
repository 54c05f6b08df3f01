/** A process's CPU time, for all threads together, and its resident memory. Linux only. */
import { readdirSync, readFileSync } from "node:fs";

/** USER_HZ: ticks a second in /proc/PID/stat; 100 on every architecture that Node runs on. */
const TICKS_PER_SECOND = 100;

/** Seconds of CPU, user and system, since the process started. In steps of 10 ms. */
export function cpuSeconds(pid: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, "latin1");
  // The name in parentheses may contain anything, so count from its end. utime is field 14, stime field 15.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** The nanoseconds of CPU that each living thread of a process has used, by thread ID. */
export function threadNanoseconds(pid: number): Map<string, number> {
  const times = new Map<string, number>();
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    try {
      times.set(id, Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "latin1"), 10));
    } catch (error) {
      // Another thread may have exited since the listing. The main thread lacks the file only if the kernel does.
      if (id === String(pid)) throw error;
    }
  }
  return times;
}

export const MIB: number = 2 ** 20;

/** In MiB. */
export type Memory = {
  /** Resident now, with the pages of mapped files (both systems map their backend). */
  readonly residentMb: number;
  /** The resident memory that is not backed by a file. */
  readonly anonymousMb: number;
  /** The peak of resident memory. */
  readonly peakMb: number;
};

export function memoryOf(pid: number): Memory {
  const text = readFileSync(`/proc/${pid}/status`, "latin1");
  const megabytes = (field: string): number =>
    Number(new RegExp(`^${field}:\\s+(\\d+) kB`, "m").exec(text)?.[1]) / 1024;
  return { residentMb: megabytes("VmRSS"), anonymousMb: megabytes("RssAnon"), peakMb: megabytes("VmHWM") };
}

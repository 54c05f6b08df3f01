/** The CPU time of a process's threads, and its resident memory. Linux only. */
import { readdirSync, readFileSync } from "node:fs";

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

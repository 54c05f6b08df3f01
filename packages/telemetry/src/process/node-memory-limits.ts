/** Reads the memory limits of this process, and how much it uses. */
import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { cgroupLimitBytes, oldSpaceLimitBytes } from "./memory-limits.ts";

export function heapLimitBytes(): number {
  const options = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  return oldSpaceLimitBytes(getHeapStatistics().heap_size_limit, options);
}

/** The configured limit if it is positive, or else that of the container or machine. */
export function processLimitBytes(configuredBytes = 0): number {
  return configuredBytes > 0 ? configuredBytes : Math.min(totalmem(), cgroupLimitBytes(readText));
}

/** Returns the process's resident anonymous memory, or undefined on systems other than Linux. */
export function anonymousBytes(): number | undefined {
  const kib = /^RssAnon:\s*(\d+)/m.exec(readText("/proc/self/status") ?? "")?.[1];
  return kib === undefined ? undefined : Number(kib) * 1024;
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined;
  }
}

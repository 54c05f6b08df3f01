/**
 * Chooses Node's flags for a worker thread. A thread normally inherits the flags of its process, but Node refuses to
 * run a thread from a file with `--input-type`. If the process has that flag, the thread gets no flags.
 */
import type { WorkerOptions } from "node:worker_threads";

export function threadArgv(flags: readonly string[] = process.execArgv): Pick<WorkerOptions, "execArgv"> {
  return flags.some((flag) => flag.startsWith("--input-type")) ? { execArgv: [] } : {};
}

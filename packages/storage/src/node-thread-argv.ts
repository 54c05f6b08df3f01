/**
 * Node's flags for a thread. A thread inherits those of its process, but Node refuses to run one from a file with the
 * flag that sets the language of a command-line program. Then the thread gets no flags.
 */
import type { WorkerOptions } from "node:worker_threads";

export function threadArgv(flags: readonly string[] = process.execArgv): Pick<WorkerOptions, "execArgv"> {
  return flags.some((flag) => flag.startsWith("--input-type")) ? { execArgv: [] } : {};
}

/** Starts a thread, also in a process whose flags or working directory Node would not accept for one. */
import { existsSync, realpathSync } from "node:fs";
import { isMainThread, Worker, type WorkerOptions } from "node:worker_threads";
import { hasCode } from "@quorate/base";
import { threadArgv } from "./node-thread-argv.ts";

/** Nothing can be created here, so a relative path fails as it did in the deleted directory. */
const UNWRITABLE = "/proc/self/fdinfo";

export function startThread(main: URL, options: WorkerOptions): Worker {
  // An operator's shell is often in the data directory that was deleted for a restore.
  if (isMainThread && isWorkingDirDeleted()) process.chdir(existsSync(UNWRITABLE) ? UNWRITABLE : "/");
  return new Worker(main, { ...options, ...threadArgv() });
}

/** `process.cwd` would return the result of its first call. */
function isWorkingDirDeleted(): boolean {
  try {
    realpathSync.native(".");
    return false;
  } catch (error) {
    return hasCode(error, "ENOENT");
  }
}

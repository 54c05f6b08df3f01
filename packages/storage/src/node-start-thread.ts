/**
 * Starts a thread, also in a process whose flags or working directory Node would not accept for one. It can also run a
 * thread's code on the calling thread instead.
 */
import { EventEmitter } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { isMainThread, MessageChannel, type MessagePort, Worker, type WorkerOptions } from "node:worker_threads";
import { hasCode } from "@quorate/base";
import { threadArgv } from "./node-thread-argv.ts";

/** Nothing can be created here, so a relative path fails as it did in the deleted directory. */
const UNWRITABLE = "/proc/self/fdinfo";

/** What the owner of a thread uses. It emits `message`, `error` and `exit`. */
export type Thread = EventEmitter & Pick<Worker, "postMessage">;

/** Runs a thread's code on the calling thread, which saves the start of a thread. It exits by closing its port. */
export function startInline(main: (port: MessagePort) => void): Thread {
  const { port1: outer, port2: inner } = new MessageChannel();
  const thread = Object.assign(new EventEmitter(), { postMessage: outer.postMessage.bind(outer) });
  outer.on("message", (message) => thread.emit("message", message));
  outer.on("close", () => thread.emit("exit"));
  main(inner);
  return thread;
}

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

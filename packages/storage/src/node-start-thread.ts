/**
 * Starts worker threads. Node refuses to start a thread if the process has certain flags, or if its working directory
 * has been deleted. This file works around both problems. It can also run a thread's code on the calling thread.
 */
import { EventEmitter } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { isMainThread, MessageChannel, type MessagePort, Worker, type WorkerOptions } from "node:worker_threads";
import { hasCode } from "@quorate/base";
import { threadArgv } from "./node-thread-argv.ts";

/**
 * The directory to which the process moves if its working directory has been deleted. No file can be created in this
 * directory. So a write to a relative path fails, instead of silently creating a file in an unintended place.
 */
const UNWRITABLE = "/proc/self/fdinfo";

/** What the owner of a thread uses. It emits `message`, `error` and `exit`. */
export type Thread = EventEmitter & Pick<Worker, "postMessage">;

/**
 * Runs a worker's `main` on the calling thread, to avoid the cost of starting a thread. The returned object emits
 * `exit` when `main` closes its port.
 */
export function startInline(main: (port: MessagePort) => void): Thread {
  const { port1: outer, port2: inner } = new MessageChannel();
  const thread = Object.assign(new EventEmitter(), { postMessage: outer.postMessage.bind(outer) });
  outer.on("message", (message) => thread.emit("message", message));
  outer.on("close", () => thread.emit("exit"));
  main(inner);
  return thread;
}

export function startThread(main: URL, options: WorkerOptions): Worker {
  // Node cannot start a thread in a deleted directory, such as a data directory that was removed for a restore.
  if (isMainThread && isWorkingDirDeleted()) process.chdir(existsSync(UNWRITABLE) ? UNWRITABLE : "/");
  return new Worker(main, { ...options, ...threadArgv() });
}

/** Asks the operating system, because `process.cwd` caches its result. */
function isWorkingDirDeleted(): boolean {
  try {
    realpathSync.native(".");
    return false;
  } catch (error) {
    return hasCode(error, "ENOENT");
  }
}

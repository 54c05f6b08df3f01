/**
 * Starts a worker thread, even if the process has flags or a deleted working directory that would make Node refuse. It
 * can also run a thread's code on the calling thread instead.
 */
import { EventEmitter } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { isMainThread, MessageChannel, type MessagePort, Worker, type WorkerOptions } from "node:worker_threads";
import { hasCode } from "@quorate/base";
import { threadArgv } from "./node-thread-argv.ts";

/** Replaces a deleted working directory. No file can be created here, so relative paths continue to fail. */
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

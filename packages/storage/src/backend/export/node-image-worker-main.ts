/** The thread of one export or hash. Only this thread may lower its priority, because it exits after the job. */
import { getPriority, setPriority } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { assert, platformOf } from "@quorate/base";
import { parkOnExit } from "../lmdb/node-lmdb-thread.ts";
import type { ImageJobInit } from "./image-protocol.ts";
import { serveImage } from "./node-image-server.ts";

/**
 * This nice value gives the thread a tenth of a normal thread's CPU share. That is still enough to finish on a
 * saturated member. A starved job would hold its read transaction indefinitely.
 */
const BACKGROUND_NICE = 10;
const MAX_NICE = 19;

/** Lowers this thread's priority on Linux. On other systems, the call would slow down the whole process. */
function lowerThreadPriority(): void {
  if (!platformOf(process.platform).isLinux) return;
  try {
    setPriority(Math.min(MAX_NICE, getPriority() + BACKGROUND_NICE));
  } catch {
    // A sandbox may forbid this. The job then runs at normal priority.
  }
}

assert(parentPort !== null, "this file runs as a worker");
parkOnExit();
const init = workerData as ImageJobInit;
void serveImage(parentPort, init, init.isBackground === true ? lowerThreadPriority : undefined);

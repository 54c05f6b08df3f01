/** The backend's writer thread. */
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "@quorate/base";
import { collectStartGarbage, startGarbageDelayMs } from "../node-thread-garbage.ts";
import type { BackendWriterInit } from "./backend-protocol.ts";
import { parkOnExit } from "./node-lmdb-thread.ts";
import { serveWriter } from "./node-writer-server.ts";

assert(parentPort !== null, "this file runs as a worker");
parkOnExit();
serveWriter(parentPort, workerData as BackendWriterInit);
const delayMs = startGarbageDelayMs();
if (Number.isFinite(delayMs)) setTimeout(collectStartGarbage, delayMs).unref();

/** The backend's writer thread. It also exports, hashes and defragments a small file. */
import { parentPort } from "node:worker_threads";
import { assert } from "@quorate/base";
import { collectStartGarbage, startGarbageDelayMs } from "../../node-thread-garbage.ts";
import { serveImage } from "../export/node-image-server.ts";
import { parkOnExit } from "../lmdb/node-lmdb-thread.ts";
import type { ThreadRequest } from "./node-backend-thread.ts";
import { serveWriter } from "./node-writer-server.ts";

assert(parentPort !== null, "this file runs as a worker");
parkOnExit();
const delayMs = startGarbageDelayMs();
const collection = Number.isFinite(delayMs) ? setTimeout(collectStartGarbage, delayMs).unref() : undefined;
parentPort.on("message", (request: ThreadRequest) => {
  if (request.kind === "exit") return parentPort?.close();
  // Like the start, a finished task leaves garbage that a quiet thread would keep.
  request.port.once("close", () => collection?.refresh());
  if (request.kind === "writer") serveWriter(request.port, request.init);
  else void serveImage(request.port, request.init);
});

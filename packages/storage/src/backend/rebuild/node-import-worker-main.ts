/** The thread of one import. */
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "@quorate/base";
import { parkOnExit } from "../lmdb/node-lmdb-thread.ts";
import type { ImportOptions } from "./import-protocol.ts";
import { serveImport } from "./node-import-server.ts";

assert(parentPort !== null, "this file runs as a worker");
parkOnExit();
void serveImport(parentPort, workerData as ImportOptions);

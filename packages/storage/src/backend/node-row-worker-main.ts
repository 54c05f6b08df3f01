/** The thread that copies committed rows for long responses (node-row-thread.ts). */
import { parentPort, workerData } from "node:worker_threads";
import { assert, type BucketName, copyRows, type RowCopy } from "@quorate/base";
import { LmdbReader } from "./lmdb/node-lmdb-reader.ts";
import { parkOnExit } from "./lmdb/node-lmdb-thread.ts";
import type { RowThreadInit } from "./node-row-thread.ts";

const port = parentPort;
assert(port !== null, "this file runs as a worker");
parkOnExit();
const { file, mapSizeBytes } = workerData as RowThreadInit;
const reader = new LmdbReader(file, mapSizeBytes);

/** Leaves a damaged row to the event loop, which then finds the damage itself. */
function read(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
  try {
    return reader.borrow(bucket, key);
  } catch {
    return undefined;
  }
}

port.on("message", (request: RowCopy | "close") => {
  if (request === "close") return void reader.close().then(() => port.close());
  const copied = copyRows(request, read);
  // An open read transaction would keep the writer from reusing pages.
  reader.renew();
  port.postMessage(copied, [copied.bytes.buffer as ArrayBuffer]);
});
port.postMessage("ready");

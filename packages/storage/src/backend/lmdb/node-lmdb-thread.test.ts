import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { describe, it } from "node:test";
import { runCommand, tempFolder } from "@quorate/testkit";

const EXIT_CODE = 7;
const SNAPSHOT = join(import.meta.dirname, "../../../../../testdata/etcd/snapshot-save-3.5.30.db");
/** Only widens the window in which an exit that does not wait would terminate the thread. */
const SLOW_CALL_MS = 200;

/** Slows down a thread that has opened a file, in a transaction if it writes. `progress` is 1 meanwhile, and then 2. */
const PRELOAD = `
  const { isMainThread, getEnvironmentData } = require("node:worker_threads");
  const progress = getEnvironmentData("progress");
  if (!isMainThread && progress) {
    const lmdb = require(${JSON.stringify(createRequire(import.meta.url).resolve("lmdb"))});
    const { open } = lmdb;
    const slowCall = () => {
      if (Atomics.compareExchange(progress, 0, 0, 1) !== 0) return;
      Atomics.notify(progress, 0);
      Atomics.wait(progress, 1, 0, ${SLOW_CALL_MS});
      Atomics.store(progress, 0, 2);
    };
    lmdb.open = (options) => {
      const root = open(options);
      if (options.readOnly) slowCall();
      else root.transactionSync(slowCall);
      return root;
    };
  }`;

function program(prepare: string, start: string): string {
  return `
    import { readdirSync, rmSync } from "node:fs";
    import { setEnvironmentData } from "node:worker_threads";
    import { importImage } from ${JSON.stringify(new URL("../rebuild/node-image-import.ts", import.meta.url))};
    import { ImageJob } from ${JSON.stringify(new URL("../export/node-image-job.ts", import.meta.url))};
    import { openLmdbBackend } from ${JSON.stringify(new URL("../node-lmdb-backend.ts", import.meta.url))};
    const options = { file: "db", mapSizeBytes: 2 ** 26 };
    const progress = new Int32Array(new SharedArrayBuffer(8));
    process.on("exit", () => {
      console.log(Atomics.load(progress, 0) === 2 ? "outside LMDB" : "inside LMDB");
      for (const name of readdirSync(".")) if (name.includes("tmp")) rmSync(name);
    });
    ${prepare};
    setEnvironmentData("progress", progress);
    ${start};
    await Atomics.waitAsync(progress, 0, 0).value;
    process.exit(${EXIT_CODE});`;
}

describe("storage/node-lmdb-thread", () => {
  for (const [thread, prepare, start] of [
    ["the writer", "", "openLmdbBackend(options)"],
    ["an import", "", `importImage({ ...options, image: ${JSON.stringify(SNAPSHOT)} })`],
    ["an image", "await openLmdbBackend(options)", `new ImageJob({ ...options, work: "image" })`],
  ] as const) {
    it(`lets ${thread} leave LMDB before the process cleans up and exits`, async () => {
      const cwd = tempFolder();
      writeFileSync(join(cwd, "preload.cjs"), PRELOAD);
      writeFileSync(join(cwd, "main.mjs"), program(prepare, start));
      const args = ["--require=./preload.cjs", "main.mjs"];
      const { exitCode, stdout, stderr } = await runCommand(process.execPath, args, { cwd });
      assert.deepEqual({ exitCode, stdout, stderr }, { exitCode: EXIT_CODE, stdout: "outside LMDB\n", stderr: "" });
      assert.doesNotMatch(readdirSync(cwd).join(), /tmp/);
    });
  }
});

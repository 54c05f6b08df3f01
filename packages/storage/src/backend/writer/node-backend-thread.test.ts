import assert from "node:assert/strict";
import { readdirSync, readlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { skipWithoutLinux, tempFolder, until } from "@quorate/testkit";
import { commit, growFile, MAP_BYTES } from "../../testing/node-test-backend.ts";
import { ChangeLog } from "../buffer/change-log.ts";
import type { ImageExport } from "../export/image-protocol.ts";
import { type LmdbBackend, openLmdbBackend } from "../node-lmdb-backend.ts";
import { WriterThread } from "./node-writer-thread.ts";

const LINUX = { skip: skipWithoutLinux("/proc") };

function countThreads(t: TestContext) {
  const threads = { started: 0, running: 0 };
  const count = (worker) => {
    threads.started++;
    threads.running++;
    worker.prependListener("exit", () => threads.running--);
  };
  process.on("worker", count);
  t.after(() => process.off("worker", count));
  return threads;
}

/** Writes 3 MB, which is more than an export reads ahead. */
function fill(backend: LmdbBackend, byte: number): Promise<void> {
  for (let i = 0; i < 100; i++) backend.put("key", Uint8Array.of(1, i), new Uint8Array(30_000).fill(byte));
  return commit(backend);
}

async function openSmall(t: TestContext, isDisposable = false): Promise<LmdbBackend> {
  const file = join(tempFolder(), "db");
  const backend = await openLmdbBackend({ file, mapSizeBytes: MAP_BYTES, isDisposable, onFailure: assert.ifError });
  t.after(() => backend.close());
  await fill(backend, 1);
  return backend;
}

async function bytesOf({ chunks }: ImageExport): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

function descriptorsIn(dir: string): number {
  return readdirSync("/proc/self/fd").filter((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(dir);
    } catch {
      // The descriptor was closed after it was listed.
      return false;
    }
  }).length;
}

describe("storage/node-backend-thread", () => {
  it("starts threads only for the jobs of a large file, with the same results, and keeps none", async (t) => {
    const threads = countThreads(t);
    const backend = await openSmall(t);
    const runJobs = async () => {
      const results = [await backend.hash(), await bytesOf(await backend.exportImage())];
      await backend.defragment();
      return results;
    };
    const small = await runJobs();
    assert.equal(threads.started, 1);
    await growFile(backend);
    assert.deepEqual(await runJobs(), small);
    assert.equal(threads.started, 4);
    await until(() => threads.running === 1, "only the writer's thread is left");
    await backend.close();
    assert.equal(threads.running, 0);
  });

  it("counts a running commit towards the size of the file", async (t) => {
    const backend = await openSmall(t);
    const threads = countThreads(t);
    await Promise.all([growFile(backend), backend.hash()]);
    assert.equal(threads.started, 1);
  });

  it("keeps the syncs of a defragmentation off the event loop if the writer runs there", async (t) => {
    const threads = countThreads(t);
    await (await openSmall(t, true)).defragment();
    assert.equal(threads.started, 1);
  });

  it("commits while nobody reads an image, and keeps the image's pages only until it is read", async (t) => {
    const backend = await openSmall(t);
    const expected = await bytesOf(await backend.exportImage());
    const stalled = await backend.exportImage();
    for (let i = 2; i < 7; i++) await fill(backend, i);
    assert.ok(expected.equals(await bytesOf(stalled)));
    await fill(backend, 7);
    const { sizeBytes } = backend.stats;
    for (let i = 8; i < 11; i++) await fill(backend, i);
    assert.ok(backend.stats.sizeBytes < sizeBytes + expected.length);
  });

  it("closes each replaced file, even while a stalled image keeps an older one", LINUX, async (t) => {
    const backend = await openSmall(t);
    const open = () => descriptorsIn(dirname(backend.file));
    const idle = open();
    const stalled = await backend.exportImage();
    await backend.defragment();
    const withOldFile = open();
    for (let i = 0; i < 3; i++) await Promise.all([backend.defragment(), backend.hash()]);
    await until(() => open() <= withOldFile, "the later files are closed");
    await stalled.close();
    await until(() => open() === idle, "the first file is closed");
  });

  it("closes the file of a failed writer, and continues with the other one", LINUX, async (t) => {
    const outcomes: string[] = [];
    const events = { onCommitted: () => outcomes.push("committed"), onFailure: () => outcomes.push("failed") };
    const healthy = new WriterThread({ file: join(tempFolder(), "db"), mapSizeBytes: MAP_BYTES }, events);
    t.after(() => healthy.close());
    const dir = tempFolder();
    const failing = new WriterThread({ file: join(dir, "db"), mapSizeBytes: MAP_BYTES }, events, healthy.jobThread);
    await Promise.all([healthy.whenOpen, failing.whenOpen]);
    const tooLong = new ChangeLog();
    tooLong.put(0, new Uint8Array(3_000).fill(1), Uint8Array.of(1));
    failing.commit(tooLong.take());
    failing.commit([]);
    await failing.whenClosed;
    assert.equal(descriptorsIn(dir), 0);
    healthy.commit([]);
    await healthy.close();
    assert.deepEqual(outcomes, ["failed", "committed"]);
  });
});

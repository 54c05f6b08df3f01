import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder, waitUntil } from "@quorate/testkit";
import { commit, MAP_BYTES, openAt } from "../testing/node-test-backend.ts";
import { RowThread } from "./node-row-thread.ts";

/** Asks for the rows 1, 2 and 3, of eight bytes each, with a byte of space before each. */
const REQUEST = {
  bucket: "key",
  keys: Uint8Array.of(1, 2, 3),
  spans: Uint32Array.of(1, 8, 10, 8, 19, 8),
  byteLength: 27,
};
const rowOf = (n) => Buffer.from(`<row ${n}> `);

async function filled(t, file = join(tempFolder(), "backend.mdb")) {
  const { backend } = await openAt(file);
  t.after(() => backend.close());
  for (const n of [1, 2]) backend.put("key", Uint8Array.of(n), rowOf(n));
  await commit(backend);
  await backend.verify();
  return backend;
}

/** Waits until a request is accepted, and returns the rows that were copied. */
async function copied(copy) {
  const { promise, resolve } = Promise.withResolvers();
  await waitUntil("the thread has started", 60_000, () => copy(REQUEST, resolve) || undefined);
  const { bytes, isCopied } = await promise;
  return Array.from(isCopied, (is, i) => is === 1 && Buffer.from(bytes).toString("latin1", 9 * i + 1, 9 * i + 9));
}

describe("storage/node-row-thread", () => {
  it("copies the committed rows, also after a defragmentation, and declines during one", async (t) => {
    const backend = await filled(t);
    const copy = backend.copyRows.bind(backend);
    backend.put("key", Uint8Array.of(3), rowOf(3));
    assert.deepEqual(await copied(copy), ["<row 1> ", "<row 2> ", false]);
    const underWay = copied(copy);
    const defragmented = backend.defragment();
    assert.equal(copy(REQUEST, assert.fail), false);
    await defragmented;
    assert.deepEqual(await underWay, ["<row 1> ", "<row 2> ", false]);
    backend.put("key", Uint8Array.of(1), Uint8Array.of(1));
    await commit(backend);
    assert.deepEqual(await copied(copy), [false, "<row 2> ", "<row 3> "]);
  });

  it("does not start before LMDB may read the file, and leaves a damaged row out", async (t) => {
    const old = await filled(t);
    // A small file is verified when it is opened.
    old.put("key", Uint8Array.of(9), new Uint8Array(5_000_000));
    await commit(old);
    await old.close();
    const { backend } = await openAt(old.file);
    t.after(() => backend.close());
    const started = t.mock.method(RowThread.prototype, "copy");
    assert.equal(backend.copyRows(REQUEST, assert.fail), false);
    assert.equal(started.mock.callCount(), 0);
    await backend.verify();
    const damaged = readFileSync(old.file, "latin1").replaceAll("<row 2>", "<rOw 2>");
    writeFileSync(old.file, damaged, { encoding: "latin1", flag: "r+" });
    assert.deepEqual(await copied(backend.copyRows.bind(backend)), ["<row 1> ", false, false]);
  });

  it("ends when it is idle, and starts again", async (t) => {
    const { file } = await filled(t);
    const init = t.mock.fn(() => ({ file, mapSizeBytes: MAP_BYTES }));
    const thread = new RowThread(init, 1);
    await waitUntil("a second thread starts", 60_000, () => {
      thread.copy(REQUEST, () => {});
      return init.mock.callCount() > 1 || undefined;
    });
    await thread.close();
  });

  it("gives its requests back when it fails, and stays off", async (t) => {
    const { file } = await filled(t);
    const init = t.mock.fn(() => ({ file, mapSizeBytes: MAP_BYTES }));
    const thread = new RowThread(init);
    await copied(thread.copy.bind(thread));
    const replies = [{ ...REQUEST, byteLength: -1 }, REQUEST].map(
      (request) => new Promise((resolve) => thread.copy(request, resolve)),
    );
    assert.deepEqual(await Promise.all(replies), [undefined, undefined]);
    assert.equal(thread.copy(REQUEST, assert.fail), false);
    assert.equal(init.mock.callCount(), 1);
  });
});

/** A backend whose data is larger than the map that its quota asks for, as after the quota was lowered. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { commit } from "../../testing/node-test-backend.ts";
import { mapBytes } from "../node-backend-files.ts";
import { type LmdbBackend, openLmdbBackend } from "../node-lmdb-backend.ts";
import { importImage } from "../rebuild/node-image-import.ts";

const MIB = 1024 * 1024;
const ROWS = 200;
const keyOf = (row: number): Uint8Array => Uint8Array.of(row);
const valueOfRow = (row: number): Uint8Array => new Uint8Array(40_000).fill(row);

function open(file: string, mapSizeBytes: number): Promise<LmdbBackend> {
  return openLmdbBackend({ file, mapSizeBytes, onFailure: () => {} });
}

/** An open backend with 8 MB of rows. */
async function filled(mapSizeBytes: number): Promise<LmdbBackend> {
  const backend = await open(join(tempFolder(), "db"), mapSizeBytes);
  for (let row = 0; row < ROWS; row++) backend.put("key", keyOf(row), valueOfRow(row));
  await commit(backend);
  return backend;
}

describe("storage/backend/lmdb/map-size", () => {
  it("serves reads, deletes, snapshots and a defragmentation under a lowered quota", async (t) => {
    const before = await filled(64 * MIB);
    await before.close();
    const backend = await open(before.file, MIB);
    t.after(() => backend.close());
    const snapshot = backend.snapshot();
    backend.delete("key", keyOf(7));
    await commit(backend);
    assert.deepEqual(snapshot.get("key", keyOf(7)), valueOfRow(7));
    snapshot.close();
    await backend.defragment();
    assert.deepEqual([backend.get("key", keyOf(7)), backend.get("key", keyOf(8))], [undefined, valueOfRow(8)]);
  });

  it("imports an image that is larger than the quota", async (t) => {
    const source = await filled(64 * MIB);
    t.after(() => source.close());
    const dir = tempFolder();
    const [image, file] = [join(dir, "image"), join(dir, "backend/db")];
    mkdirSync(join(dir, "backend"));
    await writeFile(image, (await source.exportImage()).chunks);
    assert.ok((await importImage({ image, file, mapSizeBytes: MIB })).sizeBytes > 7 * MIB);
  });

  it("grows under its readers when it applies more than the quota", async (t) => {
    const backend = await open(join(tempFolder(), "db"), MIB);
    t.after(() => backend.close());
    await backend.verify();
    backend.put("key", keyOf(0), valueOfRow(0));
    await commit(backend);
    const snapshot = backend.snapshot();
    for (let row = 1; row < ROWS; row++) {
      backend.put("key", keyOf(row), valueOfRow(row));
      if (row % 10 === 0) await commit(backend);
      assert.deepEqual(backend.get("key", keyOf(row >> 1)), valueOfRow(row >> 1));
    }
    assert.deepEqual(snapshot.get("key", keyOf(0)), valueOfRow(0));
  });

  it("maps little enough for a 39-bit kernel, whatever the quota", { skip: skipWithoutLinux("/proc") }, async () => {
    for (const quotaBytes of [Number.POSITIVE_INFINITY, 2 ** 40]) {
      const backend = await filled(mapBytes(quotaBytes));
      const usedKib = Number(/^VmSize:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "latin1"))?.[1]);
      await backend.close();
      assert.ok(usedKib * 1024 < 2 ** 39 / 4, `${usedKib} KiB are mapped`);
    }
  });
});

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { BUCKETS, MemoryBackend, Prng } from "@quorate/base";
import { drawSeed, rerun, rowsOf, tempFolder } from "@quorate/testkit";
import { bytesSource } from "../../bbolt/source.ts";
import { type DataDir, dataDir } from "../../data-dir.ts";
import { openIndexedSink, receivedCheckpointPath } from "../../snap/node-indexed-image.ts";
import { openNativeSink } from "../../snap/node-snap-db.ts";
import { commit } from "../../testing/node-test-backend.ts";
import { readHeader } from "../lmdb/node-lmdb-file.ts";
import { imageFile, importSnapshot, removeImages } from "../node-backend-files.ts";
import { type LmdbBackend, openLmdbBackend } from "../node-lmdb-backend.ts";
import { NODE_HEADER_BYTES, PLACES_END_AT } from "../pages/lmdb-layout.ts";
import { childOf, nodeAt } from "../pages/lmdb-page.ts";
import { LmdbPages } from "../pages/lmdb-pages.ts";
import { PinnedPages } from "../pages/node-pinned-pages.ts";

const MAP_BYTES = 1024 * 1024 * 1024;

function open(file: string): Promise<LmdbBackend> {
  return openLmdbBackend({ file, mapSizeBytes: MAP_BYTES, onFailure: (error) => assert.fail(error) });
}

/** One commit of puts, overwrites and removals, of short and long values. */
async function churn(prng: Prng, backend: LmdbBackend, model: MemoryBackend): Promise<void> {
  for (let i = 0; i < 400; i++) {
    const bucket = prng.chance(0.8) ? "key" : prng.pick(BUCKETS);
    const n = prng.below(250);
    // Long keys make a deep tree.
    const key = new Uint8Array(1 + 5 * n).fill(n);
    const value = prng.chance(0.3) ? undefined : new Uint8Array(prng.below(prng.pick([50, 3_000, 20_000]))).fill(i);
    for (const target of [backend, model]) {
      if (value === undefined) target.delete(bucket, key);
      else target.put(bucket, key, value);
    }
  }
  await commit(backend);
  model.commit(backend.committed);
}

async function receive(dir: DataDir, index: number, chunks: AsyncIterable<Uint8Array> | Uint8Array[]): Promise<void> {
  const sink = await openNativeSink(dir.snap, index);
  for await (const chunk of chunks) await sink.write(chunk);
  await sink.commit();
}

async function imageOf(file: string): Promise<Buffer> {
  const view = new PinnedPages(file, undefined);
  try {
    return Buffer.concat([...view.nativeImage().chunks]);
  } finally {
    await view.close();
  }
}

function flipped(bytes: Uint8Array, at: number, mask = 1): Uint8Array {
  const copy = new Uint8Array(bytes);
  copy[at]! ^= mask;
  return copy;
}

describe("storage/node-native-image", () => {
  const newDir = (): DataDir => {
    const dir = dataDir(tempFolder());
    mkdirSync(dir.snap, { recursive: true });
    return dir;
  };
  /** A closed backend at index 1, whose last value is longer than a chunk. */
  const sampleFile = async (): Promise<string> => {
    const backend = await open(join(newDir().root, "db"));
    for (let n = 1; n <= 100; n++)
      backend.put("key", Uint8Array.of(n), new Uint8Array(n === 100 ? 1_200_000 : 500).fill(n));
    await commit(backend);
    await backend.close();
    return backend.file;
  };

  it("is received with a checkpoint in any chunks, and without it if that cannot be stored", async () => {
    const image = await imageOf(await sampleFile());
    const body = Buffer.concat([Buffer.alloc(8), image, Buffer.from("checkpoint")]);
    body.writeBigUint64BE(BigInt(image.length));
    const dir = newDir();
    const checkpoint = receivedCheckpointPath(dir.snap, 1);
    const dropped: unknown[] = [];
    const send = async (...ends: number[]): Promise<void> => {
      const sink = await openIndexedSink(dir.snap, 1, (error) => dropped.push(error));
      for (const [i, end] of ends.entries()) await sink.write(new Uint8Array(body.subarray(ends[i - 1], end)));
      await sink.commit();
      assert.ok(image.equals(readFileSync(imageFile(dir, { index: 1 }))));
    };
    for (const cuts of [[], [3, 7, 9], [8, 8 + image.length], [100, 11 + image.length]]) {
      await send(...cuts, body.length);
      assert.equal(readFileSync(checkpoint, "utf8"), "checkpoint");
      await removeImages(dir, 1);
    }
    for (const end of [5, image.length]) await assert.rejects(send(end), { code: "Corrupt" });
    assert.deepEqual([readdirSync(dir.snap), dropped], [[], []]);
    mkdirSync(checkpoint);
    await send(body.length);
    assert.equal(dropped.length, 1);
  });

  it("becomes a backend with the rows of its commit, which can be changed and sent again", async () => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    const model = new MemoryBackend();
    let backend = await open(join(newDir().root, "db"));
    try {
      for (let round = 0; round < 3; round++) {
        // Odd and even commits use different header pages.
        for (let i = 0; i < 3; i++) await churn(prng, backend, model);
        const { snapshot, image } = await backend.pinSnapshot();
        snapshot.close();
        for (let i = 0; i < 3; i++) await churn(prng, backend, new MemoryBackend());
        const dir = newDir();
        await receive(dir, image.applied.index, (await image.encode("native")).chunks);
        await backend.close();
        backend = await open(await importSnapshot(dir, { ...image.applied, confState: "" }, MAP_BYTES));
        assert.deepEqual(rowsOf(backend), rowsOf(model));
        assert.equal(backend.stats.sizeBytes, backend.stats.sizeInUseBytes);
        assert.deepEqual(readdirSync(dir.snap), []);
      }
    } catch (error) {
      throw new Error(rerun("node-native-image", seed), { cause: error });
    } finally {
      await backend.close();
    }
  });

  it("is refused, and leaves no file, if it was altered or cut in transit or belongs to another snapshot", async () => {
    const image = await imageOf(await sampleFile());
    const dir = newDir();
    const altered = [30, image.length >> 1, image.length - 1].map((at) => flipped(image, at));
    for (const bytes of [...altered, image.subarray(0, -4), image.subarray(0, 8_192), new Uint8Array(4)])
      await assert.rejects(receive(dir, 1, [bytes]), { code: "Corrupt" });
    await assert.rejects(receive(dir, 2, [image]), /at index 1, its snapshot at 2/);
    assert.deepEqual(readdirSync(dir.snap), []);
    await receive(dir, 1, [image]);
  });

  it("is not completed from a file with a damaged row, branch or leaf", async () => {
    const file = await sampleFile();
    const bytes = readFileSync(file).subarray(0, readHeader(file).usedBytes);
    const pages = new LmdbPages(file, bytesSource(bytes), readHeader(file));
    const root = pages.page(pages.tree("key").shape.root!);
    const node = nodeAt(root, 1);
    const leaf = pages.page(childOf(root, node));
    const separatorAt = root.offset + node + NODE_HEADER_BYTES;
    const oneRowLess = (2 * leaf.count) ^ (2 * leaf.count - 2);
    for (const [damaged, message] of [
      [flipped(bytes, bytes.indexOf(Buffer.alloc(500, 50)) + 9), /does not match its checksum/],
      [flipped(bytes, bytes.indexOf(Buffer.alloc(500, 100)) + 90_000), /does not match its checksum/],
      [flipped(bytes, separatorAt, 128), /out of order/],
      [flipped(bytes, separatorAt, bytes[separatorAt]), /out of order/],
      [flipped(bytes, leaf.offset + PLACES_END_AT, oneRowLess), /do not add up/],
    ] as const) {
      writeFileSync(file, damaged);
      await assert.rejects(imageOf(file), { code: "Corrupt", message });
    }
  });
});

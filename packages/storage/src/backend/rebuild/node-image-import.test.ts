import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type Backend, BUCKETS, bytesFromLatin1, concatBytes, latin1FromBytes, MemoryBackend } from "@quorate/base";
import {
  readFixture,
  rowsOf,
  type SampleBucket,
  samplePairs,
  sizesOf,
  tempFolder,
  withSeedAsync,
} from "@quorate/testkit";
import { planImage } from "../../bbolt/plan.ts";
import { encodeImage } from "../../bbolt/writer.ts";
import { MAP_BYTES } from "../../testing/node-test-backend.ts";
import { exportImage } from "../export/node-image-export.ts";
import { type LmdbBackend, type LmdbBackendOptions, openLmdbBackend } from "../node-lmdb-backend.ts";
import { importImage } from "./node-image-import.ts";

const NOTHING = new Uint8Array(0);
const ROWS = 3_000;

function optionsFor(file: string, onCommitted?: () => void): LmdbBackendOptions {
  const onFailure = (error: Error): void => assert.fail(error);
  return { file, mapSizeBytes: MAP_BYTES, onFailure, ...(onCommitted === undefined ? {} : { onCommitted }) };
}

/** What the backend of generation `n` holds; its applied index is n. */
function fill(backend: Backend, n: number): void {
  for (let i = 0; i < ROWS; i++)
    backend.put("key", Uint8Array.of(1, i >> 8, i & 255), new Uint8Array(100 + (n % 50)).fill(n));
}

async function imageBytes(fillWith: (backend: Backend) => void, index: number): Promise<Uint8Array> {
  const memory = new MemoryBackend();
  fillWith(memory);
  memory.startCommit({ index, term: 3 });
  memory.finishCommit();
  const chunks: Uint8Array[] = [];
  for await (const chunk of (await exportImage(memory.snapshot())).chunks) chunks.push(chunk);
  return concatBytes(chunks);
}

/** An image of buckets of any name, for what no backend would export. */
function rawImage(buckets: Readonly<Record<string, readonly (readonly [key: string, value: string])[]>>): Uint8Array {
  const all: SampleBucket[] = Object.entries(buckets).map(([name, pairs]) => ({
    name: bytesFromLatin1(name),
    sequence: 0,
    pairs: pairs.map(([key, value]) => ({ key: bytesFromLatin1(key), value: bytesFromLatin1(value) })),
  }));
  return concatBytes([...encodeImage(planImage(sizesOf(all)), all)]);
}

describe("storage/node-image-import", () => {
  const write = (dir: string, bytes: Uint8Array): string => {
    const image = join(dir, "image");
    writeFileSync(image, bytes);
    return image;
  };
  const opened = async (file: string, body: (backend: LmdbBackend) => void): Promise<void> => {
    const backend = await openLmdbBackend(optionsFor(file));
    try {
      body(backend);
    } finally {
      await backend.close();
    }
  };

  it("makes a backend with the rows of any image, and tells how far it is applied", () =>
    withSeedAsync("node-image-import", async ({ prng }) => {
      for (let round = 0; round < 3; round++) {
        const memory = new MemoryBackend();
        for (const bucket of BUCKETS) {
          const count = bucket === "meta" ? 0 : prng.pick([0, 1, 20, 200]);
          for (const { key, value } of samplePairs(prng, count, prng.pick([2, 18, 1_978]), prng.pick([0, 30, 5_000])))
            memory.put(bucket, key, value);
        }
        memory.startCommit({ index: 100 + round, term: 4 });
        memory.finishCommit();
        const chunks: Uint8Array[] = [];
        for await (const chunk of (await exportImage(memory.snapshot())).chunks) chunks.push(chunk);
        const dir = tempFolder();
        const image = write(dir, concatBytes(chunks));
        const file = join(dir, "db");
        const imported = await importImage({ image, file, mapSizeBytes: MAP_BYTES });
        assert.deepEqual(imported.applied, { index: 100 + round, term: 4 });
        assert.deepEqual(readdirSync(dir).sort(), ["db", "image"]);
        await opened(file, (backend) => {
          assert.deepEqual(rowsOf(backend), rowsOf(memory));
          assert.equal(imported.rows, rowsOf(memory).length);
          assert.deepEqual(backend.committed, imported.applied);
        });
      }
    }));

  it("sets and removes rows that the snapshot's metadata knows better", async () => {
    const dir = tempFolder();
    const fillWith = (memory: Backend): void => {
      memory.put("meta", bytesFromLatin1("confState"), bytesFromLatin1("old"));
      memory.put("cluster", bytesFromLatin1("downgrade"), bytesFromLatin1("{}"));
    };
    const image = write(dir, await imageBytes(fillWith, 8));
    const file = join(dir, "db");
    const index = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 12);
    const imported = await importImage({
      image,
      file,
      mapSizeBytes: MAP_BYTES,
      rows: [
        { bucket: "meta", key: bytesFromLatin1("confState"), value: bytesFromLatin1("new") },
        { bucket: "meta", key: bytesFromLatin1("consistent_index"), value: index },
        { bucket: "cluster", key: bytesFromLatin1("downgrade"), value: undefined },
      ],
    });
    assert.deepEqual(imported.applied, { index: 8, term: 3 });
    await opened(file, (backend) => {
      assert.deepEqual(backend.committed, { index: 12, term: 3 });
      assert.equal(latin1FromBytes(backend.get("meta", bytesFromLatin1("confState")) ?? NOTHING), "new");
      assert.equal(backend.get("cluster", bytesFromLatin1("downgrade")), undefined);
    });
  });

  it("leaves buckets out, and tells where the history ends", async () => {
    const dir = tempFolder();
    const fillWith = (memory: Backend): void => {
      for (const bucket of ["key", "lease", "members"] as const)
        for (const key of [1, 2, 3]) memory.put(bucket, Uint8Array.of(key), Uint8Array.of(key));
    };
    const image = write(dir, await imageBytes(fillWith, 8));
    const file = join(dir, "db");
    const imported = await importImage({ image, file, mapSizeBytes: MAP_BYTES, without: ["members", "alarm"] });
    assert.deepEqual(imported.lastKey, Uint8Array.of(3));
    await opened(file, (backend) => {
      const buckets = rowsOf(backend).map((row) => row.slice(0, row.indexOf("/")));
      assert.deepEqual([...new Set(buckets)], ["key", "lease", "meta"]);
    });
  });

  it("takes images with buckets missing, with etcd's test bucket, and without any position", async () => {
    const dir = tempFolder();
    const image = write(dir, rawImage({ key: [["a", "1"]], test: [["b", "2"]] }));
    const file = join(dir, "db");
    const imported = await importImage({ image, file, mapSizeBytes: MAP_BYTES });
    assert.deepEqual([imported.applied, imported.rows], [{ index: 0, term: 0 }, 1]);
    await opened(file, (backend) => assert.deepEqual(rowsOf(backend), ["key/a=1"]));
  });

  for (const version of ["3.6.14", "3.7.1"])
    it(`takes the backend of etcd ${version}`, async () => {
      const dir = tempFolder();
      const image = write(dir, readFixture(`db-${version}-first64k.db`));
      const imported = await importImage({ image, file: join(dir, "db"), mapSizeBytes: MAP_BYTES });
      assert.ok(imported.applied.index > 0 && imported.rows > 5);
      await opened(join(dir, "db"), (backend) => {
        assert.deepEqual(backend.committed, imported.applied);
        assert.ok(backend.get("meta", bytesFromLatin1("storageVersion")) !== undefined);
      });
    });

  it("refuses what is no image of a backend, and leaves the directory as it was", async () => {
    const good = await imageBytes((memory) => fill(memory, 1), 1);
    const flipped = good.slice();
    // A page that says it is another one.
    flipped[3 * 4096] = 77;
    const cases: readonly (readonly [Uint8Array, RegExp])[] = [
      [bytesFromLatin1("hello"), /cannot be imported/],
      [good.subarray(0, good.length - 4096), /cannot be imported: .*pages of 4096 bytes/],
      [flipped, /cannot be imported: page 3/],
      [rawImage({ key: [["a", "1"]], later: [] }), /a bucket "later", which this version does not know/],
      [rawImage({ key: [["k".repeat(1_979), "1"]] }), /image cannot be imported: .*1979 bytes.*take another snapshot/],
      [rawImage({ meta: [["consistent_index", "short"]] }), /applied position is not a number/],
    ];
    for (const [bytes, message] of cases) {
      const dir = tempFolder();
      const image = write(dir, bytes);
      writeFileSync(join(dir, "db"), "what was there");
      const attempt = importImage({ image, file: join(dir, "db"), mapSizeBytes: MAP_BYTES });
      await assert.rejects(attempt, { code: "Corrupt", message });
      assert.deepEqual(readdirSync(dir).sort(), ["db", "image"]);
      assert.equal(readFileSync(join(dir, "db"), "latin1"), "what was there");
    }
  });

  it("says when there is no image", async () => {
    const dir = tempFolder();
    const none = importImage({ image: join(dir, "none"), file: join(dir, "db"), mapSizeBytes: MAP_BYTES });
    await assert.rejects(none, { code: "IoFailed", message: /ENOENT/ });
    assert.deepEqual(readdirSync(dir), []);
  });
});

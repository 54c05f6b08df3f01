import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type BackendReader, BUCKETS, MemoryBackend } from "@quorate/base";
import { rowsOf, samplePairs, tempFolder, withSeedAsync } from "@quorate/testkit";
import { ChangeLog } from "../buffer/change-log.ts";
import { LmdbReader } from "../lmdb/node-lmdb-reader.ts";
import { PinnedPages } from "../pages/node-pinned-pages.ts";
import { BUCKET_NUMBER } from "../row-layout.ts";
import { BackendFiller } from "./node-backend-filler.ts";

const MAP_BYTES = 1024 * 1024 * 1024;
const NOTHING = new Uint8Array(0);
/** Key size, value size, and rows. Only three long keys fit into a branch, so few rows make a deep tree. */
const SHAPES = [
  { keyBytes: 1_978, valueBytes: 40, count: 500 },
  { keyBytes: 60, valueBytes: 3_000, count: 500 },
  { keyBytes: 17, valueBytes: 300, count: 4_000 },
  { keyBytes: 1_978, valueBytes: 9_000, count: 60 },
] as const;

/** What the pages say without the library. */
async function rowsOfPages(file: string): Promise<string[]> {
  const view = new PinnedPages(file, MAP_BYTES);
  const range: BackendReader["range"] = (bucket, _from, _to, visit) => {
    for (const { key, value } of [...view.rows.fetches(bucket)].flat()) visit(key, value);
  };
  const rows = rowsOf({ range, get: () => undefined });
  await view.close();
  return rows;
}

/** A scan from each key, and from just after it, starts where the model's does. */
async function checkSeeks(file: string, model: BackendReader): Promise<void> {
  const view = new PinnedPages(file, MAP_BYTES);
  const keys: Uint8Array[] = [];
  model.range("key", NOTHING, undefined, (key) => keys.push(key.slice()) > 0);
  const firstFrom = (from: Uint8Array): Uint8Array | undefined => {
    const found: Uint8Array[] = [];
    view.scan("key", from)(1, (key) => void found.push(key));
    return found[0];
  };
  assert.deepEqual(firstFrom(NOTHING), keys[0]);
  for (const [at, key] of keys.entries()) {
    assert.deepEqual(firstFrom(key), key);
    assert.deepEqual(firstFrom(Uint8Array.of(...key, 0)), keys[at + 1]);
  }
  await view.close();
}

/** What the library says. */
async function rowsOfLibrary(file: string): Promise<string[]> {
  const lmdb = new LmdbReader(file, MAP_BYTES);
  const pin = lmdb.pin();
  const rows = rowsOf(lmdb.at(pin));
  lmdb.unpin(pin);
  await lmdb.close();
  return rows;
}

describe("storage/node-backend-filler", () => {
  const dir = tempFolder();

  it("makes trees that the library reads, changes and empties like its own", () =>
    withSeedAsync("node-backend-filler", async ({ prng }) => {
      const file = join(dir, "db");
      for (const { keyBytes, valueBytes, count } of SHAPES) {
        const memory = new MemoryBackend();
        const filler = await BackendFiller.create(file, MAP_BYTES);
        for (const bucket of BUCKETS) {
          const rows = bucket === "meta" ? 0 : bucket === "key" ? count : prng.pick([0, 1, 2, 30]);
          for (const { key, value } of samplePairs(prng, rows, keyBytes, valueBytes)) {
            memory.put(bucket, key, value);
            filler.put(bucket, key, value);
          }
        }
        const writer = await filler.finish();
        const check = async (): Promise<void> => {
          const expected = rowsOf(memory);
          assert.deepEqual(await rowsOfLibrary(file), expected);
          assert.deepEqual(await rowsOfPages(file), expected);
          await checkSeeks(file, memory);
        };
        await check();
        // Until nothing is left: branches are merged, split and freed along the way.
        for (const share of [3, 2, 2, 1]) {
          const log = new ChangeLog();
          const keys: Uint8Array[] = [];
          memory.range("key", NOTHING, undefined, (key) => keys.push(key.slice()) > 0);
          for (const key of keys) {
            if (prng.below(share) > 0) continue;
            memory.delete("key", key);
            log.remove(BUCKET_NUMBER.key, key);
          }
          for (const { key, value } of share === 1 ? [] : samplePairs(prng, count >> 3, keyBytes, valueBytes)) {
            memory.put("key", key, value);
            log.put(BUCKET_NUMBER.key, key, value);
          }
          writer.commit(log.take());
          await check();
        }
        await writer.close();
      }
    }));
});

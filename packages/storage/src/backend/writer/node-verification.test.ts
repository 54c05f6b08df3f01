import assert from "node:assert/strict";
import { closeSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import { BUCKETS, MemoryBackend, Prng } from "@quorate/base";
import { drawSeed, rerun, rowsOf, tempFolder, withSeedAsync } from "@quorate/testkit";
import { bytesSource } from "../../bbolt/source.ts";
import { LOCK_NAME } from "../../data-dir.ts";
import { commit } from "../../testing/node-test-backend.ts";
import { digestKey, encodeDigest } from "../bucket-digest.ts";
import { ChangeLog } from "../buffer/change-log.ts";
import { openLmdbFile, readHeader, readRecords, storedRows } from "../lmdb/node-lmdb-file.ts";
import { openLmdbBackend } from "../node-lmdb-backend.ts";
import { sealRow } from "../node-row-checksum.ts";
import { NODE_HEADER_BYTES, PAGE_TRANSACTION_AT, PLACES_END_AT, shapeOf, TREE_ROWS_AT } from "../pages/lmdb-layout.ts";
import { childOf, nodeAt } from "../pages/lmdb-page.ts";
import { LmdbPages } from "../pages/lmdb-pages.ts";
import { LmdbWalk } from "../pages/lmdb-walk.ts";
import { BUCKET_NUMBER, KEY_BUCKET } from "../row-layout.ts";
import { BackendWriter } from "./node-backend-writer.ts";
import { verifyAtOpen } from "./node-verification.ts";

const MAP_BYTES = 2 ** 30;
/** Verified when the file opens, and in the background. */
const SMALL = 1_500;
const LARGE = 15_000;
const DAMAGED = { code: "Corrupt", message: /db is damaged: .*; replace this member/ };

const newFile = () => join(tempFolder(), "db");

function keyOf(n) {
  const key = new Uint8Array(17);
  new DataView(key.buffer).setUint32(4, n);
  return key;
}

const valueFor = (n) => new Uint8Array(n % 500 === 7 ? 9_000 : 300).fill(n);

async function open(file) {
  const failures = [];
  const backend = await openLmdbBackend({ file, mapSizeBytes: MAP_BYTES, onFailure: (error) => failures.push(error) });
  return { backend, failures };
}

async function written(rows) {
  const file = newFile();
  const writer = await BackendWriter.open(file, MAP_BYTES);
  const log = new ChangeLog();
  for (let n = 0; n < rows; n++) log.put(KEY_BUCKET, keyOf(n), valueFor(n));
  for (let round = 0; round < 3; round++) {
    for (let n = 0; n < 3; n++) log.put(BUCKET_NUMBER.lease, keyOf(n), Uint8Array.of(round));
    writer.commit(log.take());
  }
  await writer.close();
  return file;
}

/** The pages of a file, its middle leaf of keys, and a function that overwrites bytes. */
function anatomy(file) {
  const header = readHeader(file);
  const bytes = readFileSync(file).subarray(0, header.usedBytes);
  const pages = new LmdbPages(file, bytesSource(bytes), header);
  let leaf = pages.page(pages.tree("key").shape.root);
  let branch = leaf;
  while (!leaf.isLeaf) {
    branch = leaf;
    leaf = pages.page(childOf(branch, nodeAt(branch, branch.count >> 1)));
  }
  const write = (at, data) => {
    const fd = openSync(file, "r+");
    writeSync(fd, data, 0, data.length, at);
    closeSync(fd);
  };
  const flip = (at, mask) => write(at, Uint8Array.of(bytes[at] ^ mask));
  const row = leaf.view.getUint32(nodeAt(leaf, 0) + NODE_HEADER_BYTES + 4);
  return { header, bytes, pages, branch, leaf, row, write, flip };
}

/** Changes the file through LMDB alone, as a release without digests does. */
async function writeDirectly(file, change) {
  const { root, tables } = openLmdbFile({ file, mapSizeBytes: MAP_BYTES, readOnly: false, rows: storedRows });
  root.transactionSync(() => change(tables, root));
  await root.close();
}

function putDirectly(tables, bucket, key, value) {
  const stored = Uint8Array.of(...value, 0, 0, 0, 0);
  sealRow(BUCKET_NUMBER[bucket], key, stored);
  tables[bucket].putSync(key, stored);
}

/** A file whose pages are sound, but whose rows are not those of its last commit. */
async function withOtherRows(rows, change) {
  const file = await written(rows);
  const { pages } = anatomy(file);
  await writeDirectly(file, (tables, root) => {
    change(tables);
    const transaction = BigInt(root.getWriteTxnId());
    for (const bucket of BUCKETS) root.putSync(digestKey(bucket), encodeDigest(pages.digest(bucket), transaction));
  });
  return file;
}

const KEY_DAMAGES = {
  "a leaf that counts too few rows": ({ leaf, write }) =>
    write(leaf.offset + PLACES_END_AT, Uint8Array.of(2 * leaf.count - 8)),
  "a branch that counts too few leaves": ({ branch, write }) =>
    write(branch.offset + PLACES_END_AT, Uint8Array.of(8, 0)),
  "a zeroed leaf": ({ leaf, write }) => write(leaf.offset, new Uint8Array(leaf.bytes.length)),
  "a flipped length": ({ leaf, flip }) => flip(leaf.offset + nodeAt(leaf, 0) + 3, 64),
  "a flipped child pointer": ({ branch, flip }) => flip(branch.offset + nodeAt(branch, branch.count >> 1), 1),
  "a leaf from a later commit": ({ leaf, flip }) => flip(leaf.offset + PAGE_TRANSACTION_AT + 5, 1),
};

describe("storage/node-verification", () => {
  for (const [name, damage] of Object.entries(KEY_DAMAGES)) {
    it(`finds ${name}: in a small file when it opens, in a large one in the background and at the next open`, async () => {
      const [small, large] = [await written(SMALL), await written(LARGE)];
      for (const file of [small, large]) damage(anatomy(file));
      assert.throws(() => verifyAtOpen(small), DAMAGED);
      const { backend, failures } = await open(large);
      assert.equal(await backend.verify(), false);
      await backend.close();
      assert.match(failures[0].message, DAMAGED.message);
      assert.throws(() => verifyAtOpen(large), DAMAGED);
    });
  }

  it("refuses or ignores every flipped bit in the headers, the main tree, the free list and a small bucket", async () => {
    const file = await written(40);
    const { header, bytes, pages, flip } = anatomy(file);
    const expected = verifyAtOpen(file).digests;
    const roots = [shapeOf(header.mainTree), shapeOf(header.freeTree), pages.tree("lease").shape];
    const seed = drawSeed();
    const prng = new Prng(seed);
    let refused = 0;
    for (const page of [header.lastPageAt < header.pageBytes ? 0 : 1, ...roots.map(({ root }) => root)]) {
      const start = page * header.pageBytes;
      for (let at = start; at < start + header.pageBytes; at++) {
        if (at > start + 24 && bytes.subarray(at - 2, at + 1).every((byte) => byte === 0)) continue;
        flip(at, 1 << prng.below(8));
        try {
          // A lower transaction in the newest header selects the commit before, which the log brings up to date.
          const isSameCommit = readHeader(file).transaction === header.transaction;
          if (isSameCommit) assert.deepEqual(verifyAtOpen(file).digests, expected);
        } catch (error) {
          assert.equal(error.code, "Corrupt", `byte ${at}: ${error.stack}; ${rerun("node-verification", seed)}`);
          refused++;
        }
        flip(at, 0);
      }
    }
    assert.ok(refused > 500, `${refused}`);
  });

  it("finds a page of keys in the free list before LMDB overwrites it", async () => {
    const file = await written(LARGE);
    const { header, pages, leaf, write } = anatomy(file);
    const free = new LmdbWalk(pages, "free", shapeOf(header.freeTree));
    let last = 0;
    while (free.next()) last = free.valueAt;
    write(last, new Uint8Array(BigUint64Array.of(1n, BigInt(leaf.number)).buffer));
    const { backend, failures } = await open(file);
    assert.equal(await backend.verify(), false);
    await backend.close();
    assert.match(failures[0].message, new RegExp(`page ${leaf.number} is part of a tree, but is also free`));
  });

  it("finds a missing lease and an older value in sound pages", async () => {
    const missing = await withOtherRows(SMALL, (tables) => tables.lease.removeSync(keyOf(1)));
    await assert.rejects(open(missing), /bucket "lease" has 2 of its 3 rows/);
    const older = await withOtherRows(SMALL, (tables) => putDirectly(tables, "lease", keyOf(1), Uint8Array.of(1)));
    await assert.rejects(open(older), /rows of bucket "lease" do not match their digest/);
  });

  it("finds other keys in sound pages, and neither sends, hashes nor defragments them", async () => {
    const file = await withOtherRows(LARGE, (tables) => {
      tables.key.removeSync(keyOf(7_000));
      putDirectly(tables, "key", keyOf(LARGE), valueFor(1));
    });
    const mismatch = /rows of bucket "key" do not match their digest/;
    const { backend, failures } = await open(file);
    for (const format of ["bbolt", "native"]) {
      const { snapshot, image } = await backend.pinSnapshot();
      snapshot.close();
      await assert.rejects(async () => {
        for await (const _ of (await image.encode(format)).chunks);
      }, mismatch);
    }
    await assert.rejects(backend.hash(), mismatch);
    await assert.rejects(backend.defragment(), mismatch);
    assert.equal(await backend.verify(), false);
    await backend.close();
    assert.match(failures[0].message, mismatch);
  });

  it("after a crash, names a damaged page that a read or a commit reaches before the scan", async () => {
    const file = await written(LARGE);
    const parts = anatomy(file);
    KEY_DAMAGES["a zeroed leaf"](parts);
    writeFileSync(join(dirname(file), LOCK_NAME), "");
    const { backend } = await open(file);
    const snapshot = backend.snapshot();
    const verified = backend.verify();
    for (const reader of [backend, snapshot]) {
      assert.deepEqual(reader.get("key", keyOf(7)), valueFor(7));
      assert.equal(reader.get("key", keyOf(LARGE)), undefined);
      assert.throws(() => reader.get("key", keyOf(parts.row)), DAMAGED);
      assert.throws(() => rowsOf(reader), DAMAGED);
    }
    await verified;
    await backend.close();
    rmSync(`${file}.suspect`);
    const again = await open(file);
    again.backend.delete("key", keyOf(parts.row));
    await assert.rejects(commit(again.backend), DAMAGED);
    await again.backend.close();
  });

  for (const [name, keepsRecords] of [
    ["that has no digests", false],
    ["that an earlier release has written to since", true],
  ]) {
    it(`accepts a file ${name}, and gives it digests`, async () => {
      const file = await written(LARGE);
      await writeDirectly(file, (tables, root) => {
        tables.key.removeSync(keyOf(5));
        putDirectly(tables, "lease", keyOf(9), Uint8Array.of(9));
        if (!keepsRecords) for (const bucket of BUCKETS) root.removeSync(digestKey(bucket));
      });
      const { backend } = await open(file);
      backend.delete("key", keyOf(6));
      await commit(backend);
      assert.equal(readRecords(file).digest("key"), undefined);
      assert.equal(readRecords(file).digest("lease").rows, 4);
      assert.equal(await backend.verify(), true);
      await commit(backend);
      assert.equal(readRecords(file).digest("key").rows, LARGE - 2);
      await backend.defragment();
      await backend.close();
    });
  }

  it("compares a file without digests with LMDB's own count", async () => {
    const file = await written(SMALL);
    await writeDirectly(file, (tables) => tables.key.removeSync(keyOf(5)));
    const { pages, flip } = anatomy(file);
    flip(pages.tree("key").at + TREE_ROWS_AT, 4);
    await assert.rejects(open(file), /bucket "key" has 1499 of its 1503 rows/);
  });

  it("calls nothing damaged while rows change on both sides of the scan, and pages are freed and reused", () =>
    withSeedAsync("node-verification", async ({ prng }) => {
      const file = await written(LARGE);
      let end = LARGE;
      const churn = () => {
        const log = new ChangeLog();
        const from = prng.below(end);
        for (let n = from, step = prng.pick([1, 1, 3]); n < from + prng.pick([5, 400]); n += step)
          log.remove(KEY_BUCKET, keyOf(n));
        for (let i = prng.below(60); i > 0; i--) {
          const bucket = prng.chance(0.7) ? KEY_BUCKET : prng.below(BUCKETS.length);
          const key = keyOf(bucket !== KEY_BUCKET ? prng.below(30) : prng.chance(0.7) ? end++ : prng.below(end));
          if (prng.chance(0.1)) log.remove(bucket, key);
          else log.put(bucket, key, new Uint8Array(prng.below(prng.pick([400, 400, 3_000, 20_000]))));
        }
        return log.take();
      };
      for (let round = 0; round < 2; round++) {
        const writer = await BackendWriter.open(file, MAP_BYTES);
        assert.equal(writer.isVerified, false);
        while (!writer.isVerified) {
          writer.commit(churn());
          verifyAtOpen(file);
          writer.verify(() => prng.chance(0.02));
        }
        await writer.close();
      }
    }));

  it("reads the same rows without LMDB, also from a snapshot and through a defragmentation", async () => {
    const { backend, failures } = await open(await written(LARGE));
    const model = new MemoryBackend();
    for (const bucket of ["key", "lease"])
      backend.range(bucket, new Uint8Array(), undefined, (key, value) => model.put(bucket, key, value) ?? true);
    const before = rowsOf(backend);
    const snapshot = backend.snapshot();
    for (let round = 0; round < 4; round++) {
      for (const target of [backend, model]) for (let n = round; n < LARGE; n += 9) target.delete("key", keyOf(n));
      await commit(backend);
    }
    const keysOf = (reader) => {
      const rows = [];
      reader.range(
        "key",
        keyOf(100),
        keyOf(9_000),
        (key, value) => rows.push(`${key} ${value.length} ${value[0]}`) > 0,
      );
      return rows;
    };
    assert.deepEqual(keysOf(backend), keysOf(model));
    const verified = backend.verify();
    await backend.defragment();
    assert.equal(await verified, true);
    assert.deepEqual(rowsOf(snapshot), before);
    assert.deepEqual(keysOf(backend), keysOf(model));
    await backend.close();
    assert.deepEqual(failures, []);
  });
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
import { join } from "node:path";
import { describe, it } from "node:test";
import {
  type Backend,
  type BackendReader,
  BUCKETS,
  bytesFromLatin1,
  concatBytes,
  crc32c,
  latin1FromBytes,
  MemoryBackend,
} from "@quorate/base";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { BboltImage } from "../../bbolt/reader.ts";
import { bytesSource } from "../../bbolt/source.ts";
import { FILE_SIZES, growFile, MAP_BYTES, type Opened, openAt } from "../../testing/node-test-backend.ts";
import type { ImageExport } from "./image-protocol.ts";
import { exportImage, hashBackend } from "./node-image-export.ts";
import { ImageJob } from "./node-image-job.ts";

const NOTHING = new Uint8Array(0);
const APPLIED = { index: 7, term: 2 };

/** A key of mvcc: main revision, "_", sub-revision 0. */
function revisionKey(main: number): Uint8Array {
  const key = new Uint8Array(17);
  new DataView(key.buffer).setBigUint64(0, BigInt(main));
  key[8] = 95;
  return key;
}

/** Rows in some buckets, none in the others. */
function fill(backend: Backend, rows: number): void {
  for (let i = 1; i <= rows; i++) backend.put("key", revisionKey(i), new Uint8Array(300).fill(i));
  backend.put("key", revisionKey(rows + 1), new Uint8Array(200_000).fill(9));
  backend.put("cluster", bytesFromLatin1("clusterVersion"), bytesFromLatin1("3.5.0"));
  backend.put("meta", bytesFromLatin1("confState"), bytesFromLatin1('{"voters":[1]}'));
  backend.put("alarm", bytesFromLatin1("\x08\x01\x10\x01"), NOTHING);
}

/** A backend with those rows, committed at index 1. */
async function openFilled(file: string, rows: number, size = "small"): Promise<Opened> {
  const opened = await openAt(file, APPLIED.term);
  fill(opened.backend, rows);
  await opened.commit(1);
  if (size === "large") await growFile(opened.backend);
  return opened;
}

async function collect({ chunks }: ImageExport): Promise<Uint8Array> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return concatBytes(all);
}

/** Every bucket and row, as text. */
function imageRows(bytes: Uint8Array): string[] {
  const rows: string[] = [];
  for (const bucket of new BboltImage(bytesSource(bytes)).buckets()) {
    rows.push(latin1FromBytes(bucket.name));
    for (const { key, value } of bucket.pairs()) rows.push(`${latin1FromBytes(key)}=${latin1FromBytes(value)}`);
  }
  return rows;
}

function backendRows(reader: BackendReader): string[] {
  const rows: string[] = [];
  for (const bucket of BUCKETS) {
    rows.push(bucket);
    reader.range(
      bucket,
      NOTHING,
      undefined,
      (key, value) => rows.push(`${latin1FromBytes(key)}=${latin1FromBytes(value)}`) > 0,
    );
  }
  return rows;
}

/** What etcd's Maintenance.Hash says of these rows. */
function plainHash(reader: BackendReader, ignored: readonly string[]): number {
  const parts: Uint8Array[] = [];
  for (const bucket of BUCKETS) {
    parts.push(bytesFromLatin1(bucket));
    reader.range(bucket, NOTHING, undefined, (key, value) => {
      if (!ignored.includes(`${bucket}/${latin1FromBytes(key)}`)) parts.push(key.slice(), value.slice());
      return true;
    });
  }
  return crc32c(concatBytes(parts));
}

const ETCDUTL = "etcdutl";
const hasEtcdutl = spawnSync(ETCDUTL, ["version"]).status === 0;

describe("storage/node-image-export", () => {
  const base = tempFolder();
  const newFile = (): string => join(tempFolder(), "db");

  it("gives the same image, in all ten buckets, of LMDB on either thread and of the backend in memory", async () => {
    const { backend, commit } = await openAt(newFile(), APPLIED.term);
    fill(backend, 2_000);
    await commit(APPLIED.index);
    const memory = new MemoryBackend();
    fill(memory, 2_000);
    assert.ok(memory.startCommit(APPLIED));
    memory.finishCommit();

    const expected = await exportImage(memory.snapshot());
    const bytes = await collect(expected);
    assert.equal(bytes.length, expected.byteLength);
    assert.deepEqual(imageRows(bytes), backendRows(backend));
    for (const image of [await exportImage(backend.snapshot()), await backend.exportImage()]) {
      assert.deepEqual(image.applied, APPLIED);
      assert.equal(latin1FromBytes(image.confState ?? NOTHING), '{"voters":[1]}');
      assert.equal(image.byteLength, bytes.length);
      assert.ok(Buffer.from(await collect(image)).equals(bytes));
    }
    await backend.close();
  });

  it("lowers the priority of a background job's thread, and of no other", {
    skip: skipWithoutLinux("/proc"),
  }, async () => {
    const { backend } = await openFilled(newFile(), 3_000);
    const own = getPriority();
    const niceOf = (thread: string) => {
      try {
        return getPriority(Number(thread));
      } catch {
        // The thread has exited since it was listed.
        return own;
      }
    };
    const lowered = () =>
      readdirSync("/proc/self/task")
        .map(niceOf)
        .filter((nice) => nice !== own);
    const ordinary = await backend.exportImage();
    assert.deepEqual(lowered(), []);
    const background = await backend.exportImage({ isBackground: true });
    assert.deepEqual(lowered(), own === 19 ? [] : [Math.min(19, own + 10)]);
    assert.equal(getPriority(), own);
    assert.deepEqual(await collect(background), await collect(ordinary));
    await backend.close();
  });

  it("gives an image of ten empty buckets for a new backend", async () => {
    const { backend } = await openAt(newFile(), APPLIED.term);
    const image = await backend.exportImage();
    assert.equal(image.confState, undefined);
    assert.deepEqual(imageRows(await collect(image)), [...BUCKETS]);
    await backend.close();
  });

  for (const size of FILE_SIZES)
    it(`is of the commit before, whatever is committed while it is made (${size} file)`, async () => {
      const { backend, commit } = await openFilled(newFile(), 3_000, size);
      const before = backendRows(backend);
      const exporting = backend.exportImage();
      // Held back until the view is taken, though it was started first.
      for (let i = 1; i <= 3_000; i++) backend.delete("key", revisionKey(i));
      const finished = commit(2);
      const image = await exporting;
      assert.equal(image.applied.index, 1);
      await finished;
      assert.equal(backend.committed.index, 2);
      fill(backend, 10);
      await commit(3);
      assert.deepEqual(imageRows(await collect(image)), before);
      await backend.close();
    });

  it("lets go when it is left early, when it is never begun, and refuses a ninth at a time", async () => {
    // More than is produced ahead: a complete image no longer needs its thread.
    const { backend } = await openFilled(newFile(), 20_000);
    for (let i = 0; i < 3; i++) {
      const image = await backend.exportImage();
      if (i % 2 === 0) for await (const chunk of image.chunks) if (chunk.length > 0) break;
      await image.close();
    }
    const images = await Promise.all(Array.from({ length: 8 }, () => backend.exportImage()));
    await assert.rejects(backend.exportImage(), { code: "SnapshotExpired", message: /^8 .* try again later$/ });
    await Promise.all(images.map((image) => image.close()));
    await assert.rejects(collect(images[0] as ImageExport), { code: "Poisoned" });
    await backend.close();
  });

  it("serves a peer and the member's own copy while clients hold all their downloads", async () => {
    const { backend } = await openFilled(newFile(), 20_000, "small");
    const downloads = await Promise.allSettled(Array.from({ length: 9 }, () => backend.exportImage()));
    assert.equal(downloads.at(-1).status, "rejected");
    const { snapshot, image } = await backend.exportSnapshot();
    assert.deepEqual(imageRows(await collect(image)), backendRows(snapshot));
    assert.deepEqual(imageRows(await collect(await backend.exportImage({ user: "member" }))), backendRows(snapshot));
    await backend.close();
  });

  it("comes with a snapshot of the same commit, though one is under way and the next is asked for", async () => {
    const { backend, commit } = await openAt(newFile(), APPLIED.term);
    fill(backend, 500);
    const first = commit(1);
    const both = backend.exportSnapshot();
    await first;
    backend.put("lease", Uint8Array.of(1), NOTHING);
    const second = commit(2);
    const { snapshot, image } = await both;
    assert.deepEqual([snapshot.applied.index, image.applied.index], [1, 1]);
    await second;
    assert.equal(backend.committed.index, 2);
    assert.deepEqual(imageRows(await collect(image)), backendRows(snapshot));
    snapshot.close();
    const closing = assert.rejects(backend.exportSnapshot(), { code: "Poisoned" });
    await backend.close();
    await closing;
  });

  it("is given up when nobody takes a piece of it", async () => {
    const file = newFile();
    const { backend } = await openFilled(file, 4_000);
    const job = new ImageJob({ file, mapSizeBytes: MAP_BYTES, work: "image" }, 1);
    const image = await job.image();
    // Settles even though the image is not closed.
    await job.whenEnded;
    await assert.rejects(collect(image), { code: "SnapshotExpired", message: /no chunk of the image was read/ });
    await backend.close();
  });

  for (const size of FILE_SIZES)
    it(`ends with an error when the backend is closed under it (${size} file)`, async () => {
      const { backend } = await openFilled(newFile(), 20_000, size);
      const image = await backend.exportImage();
      const chunks = image.chunks[Symbol.asyncIterator]();
      await chunks.next();
      await backend.close();
      await assert.rejects(
        async () => {
          for (;;) if ((await chunks.next()).done === true) return;
        },
        { code: "Poisoned" },
      );
    });

  for (const size of FILE_SIZES)
    it(`never gives out a damaged row (${size} file)`, async () => {
      const file = newFile();
      const { backend } = await openFilled(file, 100, size);
      const bytes = readFileSync(file);
      const at = bytes.indexOf(Buffer.alloc(300, 50));
      bytes[at + 7] = (bytes[at + 7] as number) ^ 1;
      writeFileSync(file, bytes, { flag: "r+" });
      // The thread reads ahead, so it may find the damage before the first chunk is requested.
      await assert.rejects(backend.exportImage().then(collect), {
        code: "Corrupt",
        message: /does not match its checksum/,
      });
      await assert.rejects(backend.hash(), { code: "Corrupt" });
      await assert.rejects(exportImage(backend.snapshot()), { code: "Corrupt" });
      await backend.close();
    });

  it("lets the loop go on while it works on its thread", async () => {
    const memory = new MemoryBackend();
    fill(memory, 40_000);
    assert.ok(memory.startCommit(APPLIED));
    memory.finishCommit();
    let turns = 0;
    let isDone = false;
    const turn = (): void => {
      turns++;
      if (!isDone) setImmediate(turn);
    };
    setImmediate(turn);
    await collect(await exportImage(memory.snapshot()));
    isDone = true;
    assert.ok(turns > 5, `${turns} turns of the loop`);
  });

  it("hashes as etcd does, whoever does it, and leaves out what members do not share", async () => {
    const { backend, commit } = await openAt(newFile(), APPLIED.term);
    fill(backend, 500);
    backend.put("meta", bytesFromLatin1("storageVersion"), bytesFromLatin1("3.6.0"));
    await commit(5);
    const snapshot = backend.snapshot();
    const hash = plainHash(snapshot, ["meta/consistent_index", "meta/term", "meta/storageVersion"]);
    assert.equal(await hashBackend(snapshot), hash);
    assert.deepEqual(await backend.hash(), { hash, applied: { index: 5, term: APPLIED.term } });
    assert.equal(await hashBackend(snapshot, () => false), plainHash(snapshot, []));
    snapshot.close();
    backend.put("meta", bytesFromLatin1("storageVersion"), bytesFromLatin1("3.7.0"));
    await commit(6);
    assert.equal((await backend.hash()).hash, hash);
    backend.put("lease", Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1), NOTHING);
    await commit(7);
    assert.notEqual((await backend.hash()).hash, hash);
    await backend.close();
  });

  it("is accepted by etcdutl, digest, status and restore", {
    skip: !hasEtcdutl && "etcdutl is not on the PATH",
  }, async () => {
    const { backend, commit } = await openAt(newFile(), APPLIED.term);
    for (let i = 1; i <= 1_000; i++)
      backend.put("key", revisionKey(i), bytesFromLatin1("\x0a\x01k\x10\x01\x18\x01\x20\x01"));
    backend.put("cluster", bytesFromLatin1("clusterVersion"), bytesFromLatin1("3.5.0"));
    await commit(9);
    const bytes = await collect(await backend.exportImage());
    const snapshot = backend.snapshot();
    const hash = await hashBackend(snapshot, () => false);
    await backend.close();
    const file = newFile();
    writeFileSync(file, concatBytes([bytes, createHash("sha256").update(bytes).digest()]));
    const status = spawnSync(ETCDUTL, ["snapshot", "status", file, "-w", "json"], { encoding: "utf8" });
    assert.equal(status.status, 0, status.stderr);
    const told = JSON.parse(status.stdout) as { hash: number; revision: number; totalSize: number };
    assert.deepEqual([told.hash, told.revision, told.totalSize], [hash, 1_000, bytes.length]);
    const restored = join(base, "restored");
    const restore = spawnSync(ETCDUTL, ["snapshot", "restore", file, "--data-dir", restored], { encoding: "utf8" });
    assert.equal(restore.status, 0, restore.stderr);
    assert.ok(readFileSync(join(restored, "member/snap/db")).length >= bytes.length);
  });
});

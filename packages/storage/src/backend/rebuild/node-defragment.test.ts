import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, it, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { bytesFromLatin1, MemoryBackend, Prng } from "@quorate/base";
import { drawSeed, rerun, rowsOf, tempFolder, withSeedAsync } from "@quorate/testkit";
import { mountSmallDisk } from "../../testing/node-small-disk.ts";
import { FILE_SIZES, growFile, type Opened, openAt } from "../../testing/node-test-backend.ts";
import { hashBackend } from "../export/node-image-export.ts";

const NOTHING = new Uint8Array(0);
const ROWS = 4_000;

function rowKey(i: number): Uint8Array {
  return Uint8Array.of(1, i >> 8, i & 255);
}

/** Many rows, most of them deleted again: committed at 2. */
async function openFragmented(file: string, size = "small"): Promise<Opened> {
  const { backend, commit } = await openAt(file);
  for (let i = 0; i < ROWS; i++) backend.put("key", rowKey(i), new Uint8Array(1_000).fill(i));
  await commit(1);
  for (let i = 0; i < ROWS; i++) if (i % 10 > 0) backend.delete("key", rowKey(i));
  await commit(2);
  if (size === "large") await growFile(backend);
  return { backend, commit };
}

/** What a child does until it is killed: commits and defragments, and says how far the commits are. */
async function defragmentForEver(file: string): Promise<void> {
  const { backend, commit } = await openAt(file);
  const defragment = async (): Promise<void> => {
    for (;;) {
      await backend.defragment();
      process.stdout.write("defragmented\n");
    }
  };
  void defragment();
  for (let index = backend.committed.index + 1; ; index++) {
    for (let i = 0; i < 20; i++) backend.put("key", rowKey(index * 20 + i), new Uint8Array(500).fill(index));
    backend.delete("key", rowKey(index * 10));
    await commit(index);
    process.stdout.write(`${index}\n`);
  }
}

/** Takes the path for systems that cannot rename open files. */
function actAsWindows(t: TestContext): void {
  const { platform } = process;
  Object.defineProperty(process, "platform", { value: "win32" });
  t.after(() => Object.defineProperty(process, "platform", { value: platform }));
}

const [, , mark, childFile] = process.argv;
if (mark === "defragment") await defragmentForEver(childFile as string);
else describeDefragment();

function describeDefragment(): void {
  describe("storage/node-defragment", () => {
    it("gives space back, keeps every row, and the file goes on as before", async () => {
      const dir = tempFolder();
      const file = join(dir, "db");
      const { backend, commit } = await openFragmented(file);
      backend.put("lease", bytesFromLatin1("buffered"), NOTHING);
      const before = rowsOf(backend);
      const { sizeBytesBefore, sizeBytesAfter } = await backend.defragment();
      assert.ok(sizeBytesBefore > 4_000_000, `${sizeBytesBefore} bytes before`);
      assert.ok(sizeBytesAfter < 1_000_000, `${sizeBytesAfter} bytes after`);
      assert.equal(backend.stats.sizeBytes, sizeBytesAfter);
      assert.equal(statSync(file).mode & 0o777, 0o600);
      assert.deepEqual(readdirSync(dir).sort(), [".quorate.lock", "db", "db-lock"]);
      assert.deepEqual(rowsOf(backend), before);
      await commit(3);
      assert.deepEqual(backend.committed, { index: 3, term: 1 });
      await backend.defragment();
      backend.put("key", rowKey(7), NOTHING);
      await commit(4);
      const last = rowsOf(backend);
      await backend.close();
      const again = (await openAt(file)).backend;
      assert.deepEqual(rowsOf(again), last);
      assert.deepEqual(again.committed, { index: 4, term: 1 });
      await again.close();
    });

    it("can wait for the commits that hold what is buffered, and ends with the backend", async () => {
      const { backend, commit } = await openAt(join(tempFolder(), "db"));
      await backend.flushed();
      backend.put("key", rowKey(1), NOTHING);
      const first = commit(1);
      backend.delete("key", rowKey(1));
      let isFlushed = false;
      const flushed = backend.flushed().then(() => {
        isFlushed = true;
      });
      await first;
      assert.equal(isFlushed, false, "the commit that was under way does not hold the removal");
      await commit(1);
      await flushed;
      backend.put("key", rowKey(2), NOTHING);
      const never = assert.rejects(backend.flushed(), { code: "Poisoned" });
      await backend.close();
      await never;
    });

    it("loses no change and tears no read, whatever is read and committed meanwhile", () =>
      withSeedAsync("node-defragment", async ({ prng }) => {
        const file = join(tempFolder(), "db");
        const { backend, commit } = await openFragmented(file, "large");
        const model = new MemoryBackend();
        for (let i = 0; i < ROWS; i += 10) model.put("key", rowKey(i), new Uint8Array(1_000).fill(i));
        let isDone = false;
        let commitsMeanwhile = 0;
        const work = async (): Promise<void> => {
          // The first run has its own thread, and leaves a small file for the second.
          for (let i = 0; i < 2; i++) await backend.defragment();
          isDone = true;
        };
        const working = work();
        for (let index = 3; !isDone; index++) {
          for (let i = 0; i < 50; i++) {
            const key = rowKey(prng.below(ROWS));
            if (prng.chance(0.3)) {
              backend.delete("key", key);
              model.delete("key", key);
            } else {
              const value = new Uint8Array(prng.below(400)).fill(index);
              backend.put("key", key, value);
              model.put("key", key, value);
            }
            const other = rowKey(prng.below(ROWS));
            assert.deepEqual(backend.get("key", other)?.slice(), model.get("key", other)?.slice());
          }
          await commit(index);
          commitsMeanwhile++;
        }
        await working;
        assert.ok(commitsMeanwhile > 1);
        const position = backend.committed;
        model.startCommit(position);
        assert.deepEqual(rowsOf(backend), rowsOf(model));
        await backend.close();
        const again = (await openAt(file)).backend;
        assert.deepEqual(rowsOf(again), rowsOf(model));
        await again.close();
      }));

    it("keeps changes behind and ahead of a scan of many steps", async () => {
      const { backend, commit } = await openAt(join(tempFolder(), "db"));
      const model = new MemoryBackend();
      const put = (n: number, value: Uint8Array): void => {
        for (const target of [backend, model]) target.put("key", rowKey(n), value);
      };
      for (let n = 0; n < ROWS; n++) put(n, new Uint8Array(10_000).fill(n));
      await commit(1);
      let isDone = false;
      const defragmented = backend.defragment().finally(() => {
        isDone = true;
      });
      for (let index = 2; !isDone; index++) {
        put(ROWS + index, rowKey(index));
        put((index * 997) % ROWS, rowKey(index));
        for (const target of [backend, model]) target.delete("key", rowKey((index * 613) % ROWS));
        await commit(index);
      }
      await defragmented;
      model.commit(backend.committed);
      assert.equal((await backend.hash()).hash, await hashBackend(model.snapshot()));
      await backend.close();
    });

    for (const size of FILE_SIZES)
      it(`leaves snapshots and images as they are, and the old file goes with the last of them (${size} file)`, async () => {
        const file = join(tempFolder(), "db");
        const { backend, commit } = await openFragmented(file, size);
        const snapshot = backend.snapshot();
        const image = await backend.exportImage();
        const before = rowsOf(snapshot);
        await backend.defragment();
        for (let i = 0; i < ROWS; i += 10) backend.delete("key", rowKey(i));
        await commit(3);
        assert.deepEqual(rowsOf(snapshot), before);
        let bytes = 0;
        for await (const chunk of image.chunks) bytes += chunk.length;
        assert.equal(bytes, image.byteLength);
        const later = backend.snapshot();
        snapshot.close();
        assert.equal(later.applied.index, 3);
        assert.equal(rowsOf(later).length, 2);
        await backend.close();
      });

    for (const size of FILE_SIZES)
      it(`on Windows serves reads while both files are closed, and lets only an image finish first (${size} file)`, async (t) => {
        const file = join(tempFolder(), "db");
        const { backend, commit } = await openFragmented(file, size);
        const snapshot = backend.snapshot();
        const image = await backend.exportImage();
        actAsWindows(t);
        let isDone = false;
        const defragmented = backend.defragment().finally(() => {
          isDone = true;
        });
        let bytes = 0;
        for await (const chunk of image.chunks) bytes += chunk.length;
        assert.equal(bytes, image.byteLength);
        for (let index = 3; !isDone; index++) {
          backend.put("key", rowKey(1), rowKey(index));
          let isCommitted = false;
          void commit(index).then(() => {
            isCommitted = true;
          });
          for (; !isCommitted; await nextTurn()) assert.equal(backend.get("key", rowKey(20))?.[999], 20);
          assert.deepEqual(backend.get("key", rowKey(1))?.slice(), rowKey(index));
        }
        assert.ok((await defragmented).sizeBytesAfter < 1_000_000);
        assert.throws(() => rowsOf(snapshot), { code: "SnapshotExpired" });
        const last = rowsOf(backend);
        await backend.close();
        const again = (await openAt(file)).backend;
        assert.deepEqual(rowsOf(again), last);
        await again.close();
      });

    for (const size of FILE_SIZES)
      it(`refuses a second one, and is given up when the backend is closed (${size} file)`, async () => {
        const dir = tempFolder();
        const { backend } = await openFragmented(join(dir, "db"), size);
        const first = backend.defragment();
        await assert.rejects(backend.defragment(), { code: "Busy" });
        const outcome = assert.rejects(first, { code: "Aborted" });
        await backend.close();
        await outcome;
        await assert.rejects(backend.defragment(), { code: "Poisoned" });
        assert.deepEqual(readdirSync(dir).sort(), ["db", "db-lock"]);
      });

    for (const size of FILE_SIZES)
      it(`fails on a damaged row, and the old file goes on (${size} file)`, async () => {
        const dir = tempFolder();
        const file = join(dir, "db");
        const { backend, commit } = await openFragmented(file, size);
        const bytes = readFileSync(file);
        const value = Buffer.alloc(1_000, 50);
        for (let at = bytes.indexOf(value); at >= 0; at = bytes.indexOf(value, at + value.length))
          bytes[at + 500] = (bytes[at + 500] as number) ^ 1;
        writeFileSync(file, bytes, { flag: "r+" });
        await assert.rejects(backend.defragment(), { code: "Corrupt", message: /does not match its checksum/ });
        assert.deepEqual(readdirSync(dir).sort(), [".quorate.lock", "db", "db-lock"]);
        backend.put("key", rowKey(1), NOTHING);
        await commit(3);
        assert.deepEqual(backend.get("key", rowKey(1))?.slice(), NOTHING);
        await backend.close();
      });

    it("is refused on a disk without room for a copy, and the old file goes on", async (t) => {
      const disk = tempFolder();
      if (!mountSmallDisk(t, disk, 66)) return;
      const { backend, commit } = await openFragmented(join(disk, "db"));
      await assert.rejects(backend.defragment(), { code: "NoSpace", message: /has no room for a file of \d+ bytes/ });
      backend.put("key", rowKey(1), NOTHING);
      await commit(3);
      assert.deepEqual(readdirSync(disk).sort(), [".quorate.lock", "db", "db-lock"]);
      await backend.close();
    });

    it("holds every commit that was reported when it is killed at any moment", async () => {
      const seed = drawSeed();
      const prng = new Prng(seed);
      const dir = tempFolder();
      const file = join(dir, "db");
      for (let round = 0; round < 3; round++) {
        const child = spawn(process.execPath, [fileURLToPath(import.meta.url), "defragment", file], {
          stdio: ["ignore", "pipe", "inherit"],
          env: { ...process.env, NODE_TEST_CONTEXT: undefined },
        });
        const reported = await killWhileItWorks(child, prng);
        const { backend } = await openAt(file);
        assert.deepEqual(readdirSync(dir).sort(), [".quorate.lock", "db", "db-lock"]);
        const { index } = backend.committed;
        assert.ok(index >= reported, `${index} of ${reported}; ${rerun("node-defragment", seed)}`);
        const model = new MemoryBackend();
        for (let n = 1; n <= index; n++) {
          for (let i = 0; i < 20; i++) model.put("key", rowKey(n * 20 + i), new Uint8Array(500).fill(n));
          model.delete("key", rowKey(n * 10));
        }
        model.startCommit({ index, term: 1 });
        assert.deepEqual(rowsOf(backend), rowsOf(model), rerun("node-defragment", seed));
        await backend.close();
      }
    });
  });
}

/** Kills the child after some lines and some time. Returns the last commit that it reported. */
async function killWhileItWorks(child: ChildProcess, prng: Prng): Promise<number> {
  let lines = 1 + prng.below(15);
  let last = 0;
  const exit = once(child, "exit");
  for await (const line of createInterface({ input: child.stdout! })) {
    if (line !== "defragmented") last = Number(line);
    if (--lines === 0) setTimeout(() => child.kill("SIGKILL"), prng.below(60));
  }
  await exit;
  return last;
}

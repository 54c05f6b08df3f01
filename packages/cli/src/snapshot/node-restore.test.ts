import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { concatBytes, MemoryBackend } from "@quorate/base";
import { encodeRevision } from "@quorate/mvcc";
import { encodeKeyValue, encodeUtf8, newKeyValue } from "@quorate/proto";
import { UNFINISHED_RESTORE } from "@quorate/server";
import { exportImage, newSha256, withDigest } from "@quorate/storage";
import { Progress } from "@quorate/telemetry";
import { tempFolder } from "@quorate/testkit";
import { readSnapshotCommand } from "./command.ts";
import { restoreSnapshot } from "./node-restore.ts";
import { readStatus } from "./node-status.ts";

const DIGEST_BYTES = 32;

describe("cli/snapshot/node-restore", () => {
  const root = tempFolder();
  let saved: Uint8Array;
  let mayBlock = true;
  before(async () => {
    saved = await snapshotWith(() => {});
  });

  async function snapshotWith(addRows): Promise<Uint8Array> {
    const backend = new MemoryBackend();
    addRows(backend);
    for (let i = 0; i < 500; i++) backend.put("lease", Uint8Array.of(i >> 8, i), new Uint8Array(100).fill(i));
    backend.startCommit({ index: 5, term: 2 });
    backend.finishCommit();
    const chunks: Uint8Array[] = [];
    for await (const chunk of (await exportImage(backend.snapshot())).chunks) chunks.push(chunk);
    return concatBytes([...withDigest(chunks, newSha256())]);
  }

  async function restore(bytes: Uint8Array, ...flags: string[]): Promise<void> {
    const file = join(root, "file.db");
    writeFileSync(file, bytes);
    const command = readSnapshotCommand(["restore", file, ...flags]);
    assert.ok(command.kind === "restore", JSON.stringify(command));
    await restoreSnapshot({ ...command.request, mayBlock }, new Progress({ isTerminal: false, write: () => {} }));
  }

  function changed(at: number): Uint8Array {
    const bytes = saved.slice();
    bytes[at]! ^= 1;
    return bytes;
  }

  it("refuses a file that is damaged or truncated, says why, and leaves nothing behind", async () => {
    const target = `--data-dir=${join(root, "new/one")}`;
    const cases: readonly (readonly [Uint8Array, RegExp, ...string[]])[] = [
      [changed(saved.length >> 1), /file\.db is damaged: the SHA-256 at its end does not match/],
      [saved.subarray(0, 9_000), /snapshot missing hash but --skip-hash-check=false: .*file\.db is truncated/],
      [saved.subarray(0, 9_000), /file\.db is damaged: /, "--skip-hash-check"],
      [new Uint8Array(0), /missing hash/],
      [encodeUtf8("no image".repeat(100)), /file\.db is damaged: /, "--skip-hash-check"],
      // The id of a page: found only when the rows are read.
      [changed(3 * 4_096), /file\.db cannot be imported: page 3/, "--skip-hash-check"],
    ];
    for (const [bytes, why, ...flags] of cases) {
      await assert.rejects(restore(bytes, target, ...flags), why);
      assert.deepEqual(readdirSync(root), ["file.db"]);
    }
  });

  it("names the command for a folder, and the flag for a typo", async () => {
    const [folder, progress] = [tempFolder(), new Progress({ isTerminal: false, write: () => {} })];
    const { request } = readSnapshotCommand(["restore", folder, `--data-dir=${join(root, "new")}`]);
    await assert.rejects(restoreSnapshot(request, progress), /is a folder.*`quorate backup restore`/);
    mkdirSync(join(folder, "member"));
    await assert.rejects(readStatus(folder, progress), /is a folder.*give .*member.snap.db$/);
    assert.match(readSnapshotCommand(["restore", "--datadir=a"]).problem, /--datadir\nDid you mean --data-dir\?\n/);
  });

  it("refuses, as `status` does, rows that were damaged before the SHA-256 was computed", async () => {
    const key = encodeRevision({ main: 2, sub: 0 });
    const row = encodeKeyValue(newKeyValue({ key: encodeUtf8("k"), createRevision: 2, modRevision: 2, version: 1 }));
    for (const [badKey, badRow, why] of [
      [key.with(8, 0x5e), row, /has no valid revision/],
      [key.with(0, 0x80), row, /has no valid revision/],
      [Uint8Array.of(...key, 0x75), row, /has no valid revision/],
      [key, row.subarray(0, 2), /is no key-value pair/],
    ]) {
      const bytes = await snapshotWith((backend) => backend.put("key", badKey, badRow));
      await assert.rejects(restore(bytes, `--data-dir=${join(root, "rows")}`), why);
      await assert.rejects(readStatus(join(root, "file.db"), new Progress({ isTerminal: false, write() {} })), why);
    }
  });

  it("accepts a file without a SHA-256 with --skip-hash-check", async () => {
    const dir = join(root, "copied");
    await restore(saved.subarray(0, -DIGEST_BYTES), `--data-dir=${dir}`, "--skip-hash-check");
    assert.deepEqual(readdirSync(dir), ["member"]);
    rmSync(dir, { recursive: true });
  });

  it("starts threads only for a large file, or if the process must not block", async (t) => {
    let threads = 0;
    const count = () => threads++;
    process.on("worker", count);
    t.after(() => process.off("worker", count));
    const dir = join(root, "threads");
    const large = concatBytes([saved.subarray(0, -DIGEST_BYTES), new Uint8Array(8 * 1024 * 1024)]);
    for (const [bytes, blocks, expected] of [
      [saved, false, 2],
      [large, true, 2],
      [saved, true, 0],
    ] as const) {
      [mayBlock, threads] = [blocks, 0];
      await restore(bytes, `--data-dir=${dir}`, "--skip-hash-check");
      rmSync(dir, { recursive: true });
      assert.equal(threads, expected);
    }
  });

  it("overwrites no existing data", async () => {
    const dir = join(root, "taken");
    mkdirSync(dir);
    writeFileSync(join(dir, "mine"), "1");
    await assert.rejects(restore(saved, `--data-dir=${dir}`), /data-dir ".*taken" not empty or could not be read/);
    await assert.rejects(restore(saved, `--data-dir=${join(dir, "mine")}`), /not empty or could not be read/);
    await assert.rejects(
      restore(saved, `--data-dir=${join(root, "other")}`, `--wal-dir=${dir}`),
      /wal-dir ".*taken" exists/,
    );
    assert.equal(readFileSync(join(dir, "mine"), "utf8"), "1");
    assert.equal(existsSync(join(root, "other")), false);
    rmSync(dir, { recursive: true });
  });

  it("refuses a name that is not in the cluster", async () => {
    await assert.rejects(restore(saved, "--name=x"), /couldn't find local name "x" in the initial cluster/);
  });

  it("replaces the remains of a killed restore", async () => {
    const dir = join(root, "again");
    mkdirSync(join(dir, UNFINISHED_RESTORE, "member/wal"), { recursive: true });
    writeFileSync(join(dir, UNFINISHED_RESTORE, "member/wal/0000000000000000-0000000000000000.wal"), "half");
    await restore(saved, `--data-dir=${dir}`);
    assert.deepEqual(readdirSync(dir), ["member"]);
  });
});

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { saveSnapshot } from "./node-save-snapshot.ts";

/** Its last batch has only a part of the digest. */
const BODY = Buffer.alloc(2 * 1024 * 1024 - 10, "snapshot");
const SNAPSHOT = Buffer.concat([BODY, createHash("sha256").update(BODY).digest()]);

async function* chunksOf(bytes: Buffer, error?: Error): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 32_768) yield bytes.subarray(at, at + 32_768);
  if (error !== undefined) throw error;
}

describe("client/admin/node-save-snapshot", () => {
  it("replaces a file with one that only its owner can read", async () => {
    const file = join(tempFolder(), "a.db");
    writeFileSync(file, "old", { mode: 0o644 });
    assert.equal(await saveSnapshot(file, chunksOf(SNAPSHOT)), SNAPSHOT.length);
    assert.ok(readFileSync(file).equals(SNAPSHOT));
    assert.equal(statSync(file).mode & 0o777, 0o600);
  });

  const failures = [
    ["a changed byte", () => chunksOf(Buffer.from(SNAPSHOT).fill(0, 9, 10)), /SHA-256/],
    ["a truncated stream", () => chunksOf(SNAPSHOT.subarray(0, -1)), /SHA-256/],
    ["an empty stream", () => chunksOf(Buffer.alloc(0)), /SHA-256/],
    ["a broken transfer", () => chunksOf(BODY, new Error("connection lost")), /connection lost/],
  ] as const;
  for (const [title, chunks, message] of failures) {
    it(`keeps the old file, and leaves no other, after ${title}`, async () => {
      const dir = tempFolder();
      writeFileSync(join(dir, "a.db"), "old");
      await assert.rejects(saveSnapshot(join(dir, "a.db"), chunks()), message);
      assert.deepEqual([readdirSync(dir), readFileSync(join(dir, "a.db"), "utf8")], [["a.db"], "old"]);
    });
  }

  it("refuses a directory, and a file in a missing one", async () => {
    const dir = tempFolder();
    await assert.rejects(saveSnapshot(dir, chunksOf(SNAPSHOT)), /is not a regular file/);
    await assert.rejects(saveSnapshot(join(dir, "no/a.db"), chunksOf(SNAPSHOT)), /cannot write to the .*no: ENOENT/);
  });
});

import assert from "node:assert/strict";
import { linkSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { replaceFile } from "./node-replace-file.ts";

const root = tempFolder();
const modeOf = (path: string): number => statSync(path).mode & 0o777;

describe("files/node-replace-file", () => {
  it("creates a file with its directories, and replaces it", async () => {
    const dir = join(root, "new", "nested");
    for (const text of ["the first content", "second"]) {
      await replaceFile(join(dir, "file"), text, 0o644);
      assert.equal(readFileSync(join(dir, "file"), "utf8"), text);
      assert.deepEqual(readdirSync(dir), ["file"]);
    }
  });

  it("keeps the old content, and nothing else, if the write fails", async () => {
    const path = join(root, "failing", "file");
    await replaceFile(path, "old", 0o600);
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield Buffer.from("half");
      throw new Error("the source has failed");
    }
    await assert.rejects(replaceFile(path, broken(), 0o600), /the source has failed/);
    assert.equal(readFileSync(path, "utf8"), "old");
    assert.deepEqual(readdirSync(join(root, "failing")), ["file"]);
  });

  it("never writes a secret to a file that others can read", { skip: skipWithoutLinux("file modes") }, async () => {
    const path = join(root, "key");
    for (const old of [path, `${path}.tmp`]) writeFileSync(old, "public", { mode: 0o644 });
    linkSync(`${path}.tmp`, join(root, "link"));
    async function* secret(): AsyncGenerator<Uint8Array> {
      assert.equal(modeOf(`${path}.tmp`), 0o600);
      yield Buffer.from("secret");
    }
    await replaceFile(path, secret(), 0o600);
    assert.equal(modeOf(path), 0o600);
    assert.equal(readFileSync(join(root, "link"), "utf8"), "public");
  });
});

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { replaceFolder } from "./replace-folder.ts";

describe("tools/package/replace-folder", () => {
  const folder = tempFolder();

  it("leaves what stays the same, writes what is new, and removes the rest", () => {
    mkdirSync(join(folder, "old/deep"), { recursive: true });
    for (const path of ["same.js", "changed.js", "gone.js", "old/deep/gone.js"])
      writeFileSync(join(folder, path), path);
    const { ino, mtimeMs } = statSync(join(folder, "same.js"));
    const files = new Map([
      ["same.js", "same.js"],
      ["changed.js", "more"],
      ["./new/a.js", "a"],
    ]);
    replaceFolder(folder, files);
    const { ino: inoAfter, mtimeMs: mtimeAfter } = statSync(join(folder, "same.js"));
    assert.deepEqual([inoAfter, mtimeAfter], [ino, mtimeMs]);
    assert.deepEqual(readdirSync(folder).sort(), ["changed.js", "new", "same.js"]);
    for (const [path, text] of files) assert.equal(readFileSync(join(folder, path), "utf8"), text);
  });
});

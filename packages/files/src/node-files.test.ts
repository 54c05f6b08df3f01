import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { hasCode } from "@quorate/base";
import { tempFolder } from "@quorate/testkit";
import { renameDurably, syncPath, syncPathNow } from "./node-files.ts";

const dir = tempFolder();
const file = join(dir, "file");
writeFileSync(file, "x");

describe("files/node-files", () => {
  for (const system of ["linux", "win32"] as const) {
    // Opened for writing, as a file must be on Windows, a directory would be refused here.
    it(`syncs files, and directories where ${system} can`, async () => {
      for (const path of [file, dir]) {
        syncPathNow(path, system);
        await syncPath(path, system);
      }
      const missing = join(dir, "missing");
      assert.throws(
        () => syncPathNow(missing, system),
        (error) => hasCode(error, "ENOENT"),
      );
      await assert.rejects(syncPath(missing, system), (error) => hasCode(error, "ENOENT"));
    });
  }

  it("renames over what has the name", async () => {
    writeFileSync(join(dir, "fresh"), "y");
    await renameDurably(join(dir, "fresh"), file, dir);
    assert.equal(readFileSync(file, "utf8"), "y");
  });
});

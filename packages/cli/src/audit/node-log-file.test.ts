import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import { tempFolder } from "@quorate/testkit";
import { LogFile } from "./node-log-file.ts";

describe("cli/audit/node-log-file", () => {
  it("reports a compressed file that has lost its content, but accepts an empty log", async () => {
    const failureOf = async (name, content) => {
      const file = new LogFile(join(tempFolder(), name));
      writeFileSync(file.path, content);
      await file.fill();
      return file.failure ?? "";
    };
    assert.match(await failureOf("audit.log.gz", ""), /its records are lost/);
    assert.equal(await failureOf("audit.log.gz", gzipSync("")), "");
    assert.equal(await failureOf("audit.log", ""), "");
  });
});

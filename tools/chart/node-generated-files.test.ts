import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { findProgram, notInstalled } from "@quorate/testkit";
import { generatedFiles } from "./generated-files.ts";

describe("tools/chart", { skip: findProgram("helm") === undefined && notInstalled("helm", "conda") }, () => {
  it("has generated the current files of contrib", async () => {
    for await (const [path, text] of generatedFiles())
      assert.equal(readFileSync(path, "utf8"), text, "run `npm run chart`");
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { IN_PRODUCT } from "../tidy/layers.ts";
import { readSources } from "../tidy/repository.ts";
import { sourceFile } from "../tidy/source-file.ts";
import { dependsOnNodeVersion, END_TO_END, hasSign, SIGNS, type Sources, untestedFiles } from "./node-version.ts";

const FOLDER = "packages/storage/src/";
const FREES = 'import { assert, freeBytes } from "@quorate/base";';
const USES_TLS = 'import { connect } from "node:tls";';
const IMPORTS_A = 'import { a } from "./a.ts";';
const IMPORTS_B = 'import { b } from "./b.ts";';

function sourcesOf(texts: Readonly<Record<string, string>>): Sources {
  return new Map(Object.entries(texts).map(([name, text]) => [FOLDER + name, sourceFile(FOLDER + name, text)]));
}

describe("tools/runner/node-version", () => {
  for (const [what, isSelected, texts] of [
    ["has a sign", true, { "x.test.ts": USES_TLS }],
    ["names a version", true, { "x.test.ts": "// Node 24 aborts here." }],
    ["is beside a file with a sign", true, { "x.test.ts": "", "x.ts": USES_TLS }],
    ["imports a file with a sign", true, { "x.test.ts": IMPORTS_A, "a.ts": USES_TLS }],
    ["frees buffers indirectly", true, { "x.test.ts": IMPORTS_A, "a.ts": IMPORTS_B, "b.ts": FREES }],
    ["starts a program that frees buffers", true, { "x.test.ts": 'start("./a.js");', "a.ts": FREES }],
    ["uses TLS only indirectly", false, { "x.test.ts": IMPORTS_A, "a.ts": IMPORTS_B, "b.ts": USES_TLS }],
    ["imports only types", false, { "x.test.ts": 'import type { A } from "./a.ts";', "a.ts": FREES }],
    ["has imports with a cycle and no sign", false, { "x.test.ts": IMPORTS_A, "a.ts": IMPORTS_B, "b.ts": IMPORTS_A }],
  ] as const) {
    it(`${isSelected ? "selects" : "leaves out"} a test that ${what}`, () => {
      assert.equal(dependsOnNodeVersion(`${FOLDER}x.test.ts`, sourcesOf(texts)), isSelected);
    });
  }

  it("reports a file with a sign that no selected test runs", () => {
    const sources = sourcesOf({ "x.test.ts": IMPORTS_A, "a.ts": FREES, "b.ts": FREES, "c.ts": "" });
    assert.deepEqual(untestedFiles(sources), [`${FOLDER}b.ts`]);
  });

  describe("in this repository", () => {
    const sources = readSources();

    it("selects a test for every file of the product that has a sign", () => {
      const untested = untestedFiles(sources);
      assert.deepEqual(
        untested,
        [],
        `name the test of ${untested.join(", ")} in END_TO_END of tools/runner/node-version.ts`,
      );
    });

    it("finds every sign in the product's packages", () => {
      const files = [...sources.values()].filter(({ path }) => IN_PRODUCT.test(path));
      const unused = Object.entries(SIGNS).filter(([, sign]) => !files.some(({ text }) => sign.test(text)));
      assert.deepEqual(unused, []);
    });

    it("lists only tests that exist, and files that have a sign", () => {
      for (const [test, paths] of Object.entries(END_TO_END)) {
        assert.ok(sources.has(test), test);
        for (const path of paths) assert.ok(hasSign(sources.get(path) ?? assert.fail(path)), path);
      }
    });
  });
});

/** Asks the runner which files each level has, and compares them with the sources. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { commandOutput, runCommand } from "@quorate/testkit";
import { readSources } from "../tidy/repository.ts";
import { NOT_SAMPLED, SAMPLED } from "./test-levels.ts";

const RUNNER = join(import.meta.dirname, "main.ts");
const NEEDS_PROGRAM = /\b(skipWithout(Etcd|S3)|ETCD_RELEASES|notInstalled|findChromium|describeInBrowser)\b/;
const listed = async (...args) =>
  (await commandOutput(process.execPath, [RUNNER, "--list", ...args])).trim().split("\n");

describe("tools/runner/test-levels", () => {
  const sources = readSources();
  const tests = [...sources.keys()].filter((path) => /\.test\.tsx?$/.test(path)).sort();

  it("has every test file in the sample or in the rest", async () => {
    assert.deepEqual(await listed("--all"), tests);
    assert.deepEqual([...new Set([...(await listed()), ...(await listed("--rest"))])].sort(), tests);
  });

  it("runs each file that starves a member alone, and has none of them in the sample", async () => {
    const [alone, others, sample] = [await listed("--alone"), await listed("--all", "--no-alone"), await listed()];
    assert.deepEqual([...alone, ...others].sort(), tests);
    for (const file of others) assert.ok(!/\sstarve\(|kill\s-STOP/.test(sources.get(file).text), file);
    for (const file of alone) assert.ok(!sample.includes(file), file);
  });

  it("names only files that exist", () => {
    for (const file of [...SAMPLED, ...NOT_SAMPLED]) assert.ok(tests.includes(file), file);
  });

  it("has no file in the sample that needs another program", async () => {
    for (const file of await listed()) assert.ok(!NEEDS_PROGRAM.test(sources.get(file).text), file);
  });

  it("finds a file outside the sample by the path of its source or of its compiled form", async () => {
    for (const word of ["tools/runner/node-test-levels.test.ts", "runner/node-test-levels", import.meta.filename])
      assert.deepEqual(await listed(word), ["tools/runner/node-test-levels.test.ts"]);
  });

  for (const [argument, message] of [
    ["--seed=x", /^--seed needs a whole number or "random", not "x"/],
    ["mistyped", /^no test file has "mistyped" in its path/],
    ["--name=(", /^Invalid regular expression/],
    ["--expect-skips=missing", /^ENOENT.*missing/],
  ])
    it(`refuses ${argument}, and names the cause`, async () => {
      const { exitCode, stderr } = await runCommand(process.execPath, [RUNNER, "--list", "raft", argument]);
      assert.equal(exitCode, 2);
      assert.match(stderr, message);
    });
});

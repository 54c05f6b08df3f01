import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { excerptOf, extractExcerpts } from "./tour-excerpts.ts";

const ROOT = join(import.meta.dirname, "../..");
/** More would not fit below the picture. */
const MAX_LINES = 11;

describe("tools/tour-excerpts", () => {
  it("finds a few real lines for each step, in a file that the walkthrough names for it", () => {
    const { excerpts, problems } = extractExcerpts(ROOT);
    assert.deepEqual(problems, [], "update the markers in tools/package/tour-excerpts.ts");
    assert.equal(excerpts.length, 28 + 5);
    const rows = readFileSync(join(ROOT, "docs/guides/walkthrough.md"), "utf8").split("\n");
    for (const { step, file, lines } of excerpts) {
      assert.ok(rows.find((row) => row.startsWith(`| ${step} |`))?.includes(file), `step ${step} is in ${file}`);
      assert.ok(lines.length >= 2 && lines.length <= MAX_LINES, `step ${step} has ${lines.length} lines`);
      const source = readFileSync(join(ROOT, "packages", file), "utf8").split(/\r?\n/);
      for (const { number, text } of lines) assert.equal(source[number - 1]?.trim(), text.trim());
    }
  });

  const source = `
  function f() {
    if (trace.active) {
      trace.emit("f");
    }
    work({});
    if (trace.active) trace.emit("done");
  }`;

  it("leaves out tracing and the common indentation, and keeps the numbers of the lines", () => {
    assert.deepEqual(excerptOf(source, ["", "function f(", "work(", "}"]), [
      { number: 2, text: "function f() {", isFocus: false },
      { number: 6, text: "  work({});", isFocus: true },
      { number: 8, text: "}", isFocus: false },
    ]);
  });

  it("names a marker that is missing or ambiguous", () => {
    assert.equal(excerptOf(source, ["", "function g(", "work("]), 'the marker "function g(" is in 0 lines');
    assert.equal(excerptOf(source, ["", "(", "work("]), 'the marker "(" is in 2 lines');
    assert.equal(excerptOf(source, ["", "function f(", "rest("]), 'the marker "rest(" is missing');
    assert.equal(excerptOf(source, ["", "function f(", "work(", "return"]), 'the marker "return" is missing');
    assert.match(extractExcerpts(import.meta.dirname).problems[0] ?? "", /^step 1, .*: no such file$/);
  });
});

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";

describe("raft/readme", () => {
  const root = join(import.meta.dirname, "..");
  const page = readFileSync(join(root, "README.md"), "utf8");
  const programs = [...page.matchAll(/```js\n([\s\S]*?)```\n\n```text\n([\s\S]*?)```/g)];

  it("shows what each program prints", () => {
    assert.ok(programs.length > 0);
    assert.equal(programs.length, page.split("```js").length - 1);
  });

  for (const [i, [, program = "", printed]] of programs.entries()) {
    const title = page
      .slice(0, page.indexOf(program))
      .match(/^## .*$/gm)
      ?.at(-1);
    it(`shows a program that runs and prints what the page says: ${title}`, () => {
      // Inside the checkout, so that its imports resolve.
      const file = join(root, "../../dist", `readme-example-${i}.mjs`);
      writeFileSync(file, program);
      try {
        assert.equal(execFileSync(process.execPath, [file], { encoding: "utf8" }), printed);
      } finally {
        rmSync(file);
      }
    });
  }
});

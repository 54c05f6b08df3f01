import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { MUTANTS } from "./catalogue.ts";
import { patchesOf } from "./mutant.ts";
import { PatchError, patched } from "./patch.ts";

const PACKAGES = join(import.meta.dirname, "../../..");
/** Fewer would prove little. */
const LEAST_MUTANTS = 20;

/** Parses modules that come as JSON, without running them. */
const PARSER = `
import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { SourceTextModule } from "node:vm";
for (const { name, source } of JSON.parse(readFileSync(0, "utf8"))) {
  try {
    new SourceTextModule(stripTypeScriptTypes(source));
  } catch (error) {
    console.log(name + ": " + error.message);
  }
}`;

function sourceOf(module: string): string {
  return readFileSync(join(PACKAGES, module), "utf8");
}

describe("sim/mutants/catalogue", () => {
  it("has enough mutants, with unique names", () => {
    const names = MUTANTS.map(({ name }) => name);
    assert.equal(new Set(names).size, names.length);
    assert.ok(names.length >= LEAST_MUTANTS);
    for (const name of names) assert.match(name, /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/);
  });

  it("applies: each patch matches exactly once, and the result parses", () => {
    const sources: { readonly name: string; readonly source: string }[] = [];
    for (const mutant of MUTANTS) {
      const { name } = mutant;
      const patches = patchesOf(mutant);
      for (const module of new Set(patches.map((patch) => patch.module))) {
        const own = patches.filter((patch) => patch.module === module);
        const before = sourceOf(module);
        let source = "";
        assert.doesNotThrow(() => {
          source = patched(before, own);
        }, `${name} in ${module}`);
        assert.notEqual(source, before, `${name} changes nothing in ${module}`);
        sources.push({ name: `${name} in ${module}`, source });
      }
    }
    const parser = spawnSync(
      process.execPath,
      ["--experimental-vm-modules", "--no-warnings", "--input-type=module", "-e", PARSER],
      {
        input: JSON.stringify(sources),
        encoding: "utf8",
        maxBuffer: 1 << 26,
      },
    );
    assert.deepEqual([parser.status, parser.stdout, parser.stderr], [0, "", ""]);
  });

  it("refuses a patch with no match, or with two", () => {
    const patch = { module: "m.js", find: "a + b", replace: "a - b" };
    assert.equal(patched("return a\n  +  b;", [patch]), "return a - b;");
    for (const source of ["return a * b;", "x = a + b; y = a + b;"])
      assert.throws(() => patched(source, [patch]), PatchError);
  });
});

describe("sim/mutants/node-register-mutant", () => {
  it("enables a mutant only in the process that imports it", () => {
    const main = join(import.meta.dirname, "testing/dead-lease-main.ts");
    const run = (mutant: string | undefined): string => {
      const hooks =
        mutant === undefined ? [] : ["--import", new URL("./node-register-mutant.ts", import.meta.url).href];
      const env = mutant === undefined ? process.env : { ...process.env, MUTANT: mutant };
      const child = spawnSync(process.execPath, [...hooks, main], { env, encoding: "utf8" });
      return `${child.status} ${child.stdout.trim()}`;
    };
    assert.equal(run(undefined), "0 LeaseNotFound");
    assert.equal(run("put-with-dead-lease"), "0 put");
    assert.equal(run("no-such-mutant").split(" ")[0], "1");
  });
});

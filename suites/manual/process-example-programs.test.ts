/** Copies each program of examples/ into an empty project that has the package, and runs it there. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { examplesRunBy, spawnLogged, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

const EXAMPLES = join(ROOT, "examples");
/** Each program must print these texts, in this order. */
const PRINTS = {
  "cluster.test.mjs": ["pass 2", "fail 0"],
  "config.mjs": ["using 4 workers\nusing 8 workers\nkeeping 8 workers: "],
  "counter/main.mjs": ["replica 1: 1\n", "replica 2: 2\n", "replica 3: 2\n", "replica 3: 3\n", "replica 1: 3\n"],
  "lock.mjs": ["cluster accepts ann", "cluster accepts bob", "store refuses ann", "cluster refuses ann", "is by bob"],
  "queue/main.mjs": ["to ann on attempt 1", "to bob on attempt 2", "{ waiting: 0, running: 0, delayed: 0, failed: 1 }"],
  "sqlite/main.mjs": ['{"changes":1}', "UNIQUE constraint failed", '{"changes":1}', '[{"seat":"A1","guest":"ann"}]'],
};
const topOf = (program) => program.split("/")[0];

describe("suites/manual/example-programs", () => {
  it("runs every example, and the index names each", () => {
    const programs = Object.keys(PRINTS);
    assert.deepEqual(readdirSync(EXAMPLES).sort(), ["README.md", ...programs.map(topOf)]);
    const index = readFileSync(join(EXAMPLES, "README.md"), "utf8");
    for (const program of programs) assert.ok(index.includes(`(${program})`), program);
  });

  it("finds the excerpts of the guides in the examples", () => {
    const sources = readdirSync(EXAMPLES, { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".mjs"))
      .map((path) => readFileSync(join(EXAMPLES, path), "utf8"));
    for (const { page, line, text } of examplesRunBy("suites/manual/process-example-programs.test.ts"))
      assert.ok(
        sources.some((source) => source.includes(text)),
        `${page}:${line}`,
      );
  });

  it("leaves neither data nor the worker if the queue's example is interrupted", async () => {
    const TMPDIR = tempFolder();
    const env = { ...process.env, TMPDIR };
    const child = spawn(process.execPath, [join(EXAMPLES, "queue/main.mjs")], { env });
    // The worker shares these pipes, so they close only when it has exited too.
    const closed = once(child, "close");
    child.stdout.once("data", () => child.kill("SIGINT")).resume();
    child.stderr.resume();
    await once(child, "exit");
    assert.deepEqual(readdirSync(TMPDIR), []);
    await closed;
  });

  for (const [program, texts] of Object.entries(PRINTS)) {
    it(`${program} runs, and leaves no data`, async () => {
      const [project, TMPDIR] = [tempFolder(), tempFolder()];
      mkdirSync(join(project, "node_modules"));
      symlinkSync(ROOT, join(project, "node_modules/quorate"), "junction");
      cpSync(join(EXAMPLES, topOf(program)), join(project, topOf(program)), { recursive: true });
      const env = { ...process.env, TMPDIR, NODE_TEST_CONTEXT: undefined };
      const { exited, output } = spawnLogged([process.execPath, program], join(project, "log"), { cwd: project, env });
      assert.equal((await exited).code, 0, output());
      let at = 0;
      for (const text of texts) {
        at = output().indexOf(text, at) + 1;
        assert.ok(at > 0, `${text} is missing in:\n${output()}`);
      }
      assert.deepEqual(readdirSync(TMPDIR), []);
    });
  }
});

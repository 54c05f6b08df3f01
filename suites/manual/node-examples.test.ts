/**
 * No example of the manual goes untested. Plain "```ts" blocks are compiled against the package's types and run against
 * a member here; each must print what its `// prints` comments say. Shell blocks are run by `runPage`.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { suiteCluster } from "@quorate/harness";
import { type CodeBlock, freePort, manualBlocks, spawnNode, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { allDrivers } from "./drivers.ts";
import { isForShell } from "./run-page.ts";

const SHELL_PAGES = allDrivers().map(({ page }) => page);
/** What docs/guides/client.md says that its examples leave out. */
const PRELUDE = `import { ClientError, compare, connect, op } from "quorate/client";
await using db = await connect({ endpoints: ["127.0.0.1:2379"], connectTimeoutMs: 60_000, timeoutMs: 60_000 });
`;

const isTypeScriptExample = ({ language, name, runBy, isOutput }: CodeBlock): boolean =>
  language === "ts" && name === undefined && runBy === undefined && !isOutput;
const hasOwnTest = ({ runBy }: CodeBlock): boolean =>
  runBy !== undefined && readFileSync(join(ROOT, runBy), "utf8").includes(`examplesRunBy("${runBy}")`);

/** Returns each `@example` in the package's types. */
function commentExamples() {
  const pages = readdirSync(join(ROOT, "dist/types"), { recursive: true, encoding: "utf8" });
  return pages
    .filter((page) => page.endsWith(".d.ts"))
    .flatMap((page) => {
      const source = readFileSync(join(ROOT, "dist/types", page), "utf8");
      return [...source.matchAll(/@example\n(.*?) \*\//gs)].map(({ 1: text, index }) => ({
        page,
        line: source.slice(0, index).split("\n").length,
        text: text.replace(/^ \* ?/gm, ""),
      }));
    });
}

describe("suites/manual/examples", () => {
  const folder = tempFolder();
  const examples = [...manualBlocks().filter(isTypeScriptExample), ...commentExamples()].map(
    ({ page, line, text }) => ({ title: `${page}:${line}`, file: `${page.replace(/\W/g, "-")}-${line}`, text }),
  );
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  let compiled: { readonly status: number | null; readonly stdout: string };
  before(async () => {
    const peerPort = await freePort();
    mkdirSync(join(folder, "node_modules"));
    symlinkSync(ROOT, join(folder, "node_modules/quorate"), "junction");
    symlinkSync(join(ROOT, "node_modules/@opentelemetry"), join(folder, "node_modules/@opentelemetry"), "junction");
    for (const { file, text } of examples) {
      const program = text.startsWith("import ") ? text : PRELUDE + text;
      assert.ok(!/connect\(\)/.test(program), "an example names its endpoints, so that they can be replaced");
      writeFileSync(
        join(folder, `${file}.mts`),
        program.replace(":7001", `:${peerPort}`).replace(/\b[23]?2379\b/g, `${cluster.members[0]?.place.clientPort}`),
      );
    }
    const flags = ["--strict", "--module", "nodenext", "--target", "es2022", "--skipLibCheck"];
    const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
    const args = [join(ROOT, "node_modules/typescript/bin/tsc"), ...flags, ...types];
    const files = examples.map(({ file }) => `${file}.mts`);
    compiled = spawnSync(process.execPath, [...args, ...files], { cwd: folder, encoding: "utf8" });
  });

  it("runs every code block, or finds `<!-- run by FILE -->` or `<!-- output -->` above it", () => {
    const untested = manualBlocks()
      .filter((block) => !(isForShell(block) && SHELL_PAGES.includes(block.page)))
      .filter((block) => !isTypeScriptExample(block) && !hasOwnTest(block) && !block.isOutput)
      .map(({ page, line }) => `${page}:${line}`);
    assert.deepEqual(untested, []);
  });

  it("explains every error code of the client", () => {
    const source = readFileSync(join(ROOT, "packages/client/src/core/errors.ts"), "utf8");
    const codes = [...source.matchAll(/^ {2}\| "(\w+)"/gm)].map(([, code]) => code);
    const page = readFileSync(join(ROOT, "docs/reference/client.md"), "utf8");
    const explained = [...page.matchAll(/^\/\/ .*\n(?: \| )?"(\w+)"/gm)].map(([, code]) => code);
    assert.ok(codes.length > 0);
    assert.deepEqual(
      codes.filter((code) => !explained.includes(code)),
      [],
    );
  });

  it("compiles the TypeScript examples", () => {
    assert.ok(commentExamples().length > 0 && examples.length > commentExamples().length);
    assert.equal(compiled.status, 0, compiled.stdout);
  });

  for (const { title, file, text } of examples) {
    it(`${title} prints what it says`, async () => {
      const { exited, output } = spawnNode([`${file}.mjs`], join(folder, `${file}.log`), folder);
      const expected = [...text.matchAll(/\/\/ prints (.*)/g)].map(([, line]) => `${line}\n`).join("");
      assert.deepEqual([(await exited).code, output()], [0, expected]);
    });
  }
});

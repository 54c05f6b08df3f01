/** Every command that CI, the workflows and the pages name must exist. */
import assert from "node:assert/strict";
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { commandOutput, runCommand } from "@quorate/testkit";
import { parse } from "yaml";
import { SUITES } from "./catalogue.ts";
import { ROOT } from "./common/root.ts";

const { BENCHMARKS } = await import(pathToFileURL(join(ROOT, "bench/catalogue.ts")).href);
const read = (path) => readFileSync(join(ROOT, path), "utf8");
const jobsOf = (workflow) => parse(read(`.github/workflows/${workflow}.yml`)).jobs;
const MAIN = join(import.meta.dirname, "main.ts");

describe("suites/catalogue", () => {
  it("has a program for each entry, and an entry for each folder", () => {
    for (const { base, entries } of [SUITES, BENCHMARKS])
      for (const { run } of Object.values(entries)) assert.ok(existsSync(new URL(run[0], base)), run[0]);
    const others = readdirSync(join(ROOT, "suites")).filter((name) => !name.includes(".") && !(name in SUITES.entries));
    assert.deepEqual(others, ["common"]);
  });

  it("lists the suites, passes arguments and exit codes on, and refuses an unknown name", async () => {
    assert.match(await commandOutput(process.execPath, [MAIN]), /^mixed +migrates.*\n +takes 30 min; needs .*etcd$/m);
    const files = await commandOutput(process.execPath, [MAIN, "h2spec", "--list"]);
    assert.equal(files.trim(), "packages/grpc/src/node-h2spec.test.ts");
    for (const [args, message] of [
      [["constructor"], /^unknown name "constructor"\n\nusage: /],
      [["damage", "--count=0"], /^--count must be a whole number/],
    ]) {
      const { exitCode, stderr } = await runCommand(process.execPath, [MAIN, ...args]);
      assert.equal(exitCode, 2);
      assert.match(stderr, message);
    }
  });

  it("has a workflow that runs what the README says, and every part of .ci/run", () => {
    const runs = Object.values(jobsOf("ci")).map(({ steps }) => steps.flatMap(({ run }) => run ?? []));
    assert.deepEqual(runs, [["npm install", "npm test"], ['.ci/run --full "$PART"']]);
    const script = read(".ci/run");
    const parts = /^PARTS=\((.*)\)$/m.exec(script)[1].split(" ");
    assert.deepEqual(jobsOf("ci").part.strategy.matrix.part, parts);
    assert.deepEqual(script.match(/(?<=if wants )\S+(?=;)/g), parts);
  });

  it("publishes a release only after every test has run as root", () => {
    const { test, pack, build: _, ...publishers } = jobsOf("release");
    assert.match(test.steps.at(-1).run, /^sudo .*\.ci\/run --full --no-skips$/m);
    assert.equal(pack.needs, "test");
    for (const { needs } of Object.values(publishers)) assert.ok(needs.includes("pack"));
  });

  it("skips the power cuts without root, unless skips are forbidden", async () => {
    const args = ["--import=data:text/javascript,process.getuid=()=>1000", join(import.meta.dirname, "power/main.ts")];
    for (const strict of [0, 1]) {
      const env = { ...process.env, QUORATE_NO_SKIPS: `${strict}` };
      const { exitCode, stdout, stderr } = await runCommand(process.execPath, args, { env });
      assert.match(stdout + stderr, /the power cuts: needs Linux with root/);
      assert.equal(exitCode, strict);
    }
  });

  it("has every script, suite and benchmark that CI and the pages name", () => {
    const { scripts } = JSON.parse(read("package.json"));
    const docs = readdirSync(join(ROOT, "docs"), { recursive: true }).filter((name) => name.endsWith(".md"));
    const programs = globSync("{suites,bench}/**/*main.ts", { cwd: ROOT });
    const texts = [
      read(".ci/run"),
      read("tools/ci/jobs.ts").replace(/["`]suite /g, "npm run suite -- "),
      ...jobsOf("nightly").suite.strategy.matrix.script.map((script) => `npm run ${script}`),
      ...["README.md", "CONTRIBUTING.md", "packages/README.md", "bench/README.md"].map(read),
      ...[...programs, ...docs.map((name) => `docs/${name}`)].map(read),
    ];
    const commands = [...texts.join("\n").matchAll(/npm run (?:-s |--silent )?([\w:]+)(?: -- ([a-z][\w-]*))?/g)];
    assert.ok(commands.length > 50);
    for (const [command, script, name] of commands) {
      const catalogue = [SUITES, BENCHMARKS].find((one) => one.script === script);
      assert.ok(script in scripts, command);
      if (catalogue !== undefined && name !== undefined) assert.ok(name in catalogue.entries, command);
    }
  });
});

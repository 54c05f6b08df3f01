/** The built package inside other people's tests: under the fake timers of each runner, and under jsdom. */
import assert from "node:assert/strict";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { findInstalled, notInstalled, runCommand, tempFolder } from "@quorate/testkit";

const ROOT = join(import.meta.dirname, "../../../..");
const RUNNERS = findInstalled("runners/node_modules");
const skip = RUNNERS === undefined && notInstalled("Vitest and Jest", "runners");

/**
 * Each step needs other timers: a start, an election, a lease's expiry and a call's time limit. `fake` replaces all
 * timers and clocks, and nothing ever advances them.
 */
const scenario = (fake: string, restore: string): string => `
import assert from "node:assert/strict";
import { startCluster, startMember } from "quorate";

const flags = { "heartbeat-interval": 50, "election-timeout": 500 };
test("works under fake timers", async () => {
  const kept = await startMember({ dataDir: "data-" + process.hrtime.bigint() });
  const early = kept.client({ timeoutMs: 60_000 });
  ${fake};
  await early.put("a", "1");
  const cluster = await startCluster({ flags });
  const db = cluster.client({ timeoutMs: 60_000 });
  await db.put("brief", "1", { ttl: 1 });
  await (await cluster.leader()).kill();
  while ((await db.get("brief")) !== undefined);
  await (await cluster.leader()).kill();
  await assert.rejects(cluster.client({ timeoutMs: 100 }).put("b", "1"));
  await cluster.close();
  ${restore};
  await early.put("a", "2");
  assert.equal((await early.get("a")).text(), "2");
  await kept.close();
}, 120_000);
`;

/** Under jsdom, the bytes that Node's `TextEncoder` returns are no instance of the global `Uint8Array`. */
const REPLICA = `
import { jsonCodec, memoryNetwork, memoryStorage, startReplica } from "quorate/replicate";

test("replicates", async () => {
  const machine = { version: 1, apply: (n) => n + 1, snapshot: () => new Uint8Array(), restore() {} };
  const ports = { codec: jsonCodec(), transport: memoryNetwork().transport, storage: memoryStorage() };
  const replica = await startReplica({ id: 1, members: { 1: "http://one:1" }, machine, ...ports });
  assert.equal(await replica.propose(1), 2);
  await replica.stop();
}, 120_000);
`;

/** Runs a test runner in a project that has these files, and returns all its output. */
async function runProject(files: Readonly<Record<string, string>>, args: readonly string[]): Promise<string> {
  const cwd = tempFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(ROOT, join(cwd, "node_modules/quorate"), "junction");
  for (const name of RUNNERS === undefined ? [] : ["vitest", "jsdom"])
    symlinkSync(join(RUNNERS, name), join(cwd, "node_modules", name), "junction");
  for (const [name, text] of Object.entries({ "package.json": '{"type":"module"}', ...files }))
    writeFileSync(join(cwd, name), text);
  const env = { PATH: process.env["PATH"], NO_COLOR: "1" };
  const { stdout, stderr, exitCode } = await runCommand(process.execPath, args, { cwd, env, timeoutMs: 180_000 });
  assert.equal(exitCode, 0, stdout + stderr);
  return stdout + stderr;
}

describe("server/embed/process-test-runners", () => {
  it("works under the mock timers of node:test", async () => {
    const test = `import { mock, test } from "node:test";${scenario("mock.timers.enable()", "mock.timers.reset()")}`;
    assert.match(await runProject({ "a.test.js": test }, ["--test-reporter=tap", "a.test.js"]), /^# pass 1$/m);
  });

  it("works in Vitest with jsdom, also in a sandbox and if the timers are fake before the import", {
    skip,
  }, async () => {
    const files = {
      "a.test.js": scenario("assert.ok(document && vi.isFakeTimers())", "vi.useRealTimers()") + REPLICA,
      "setup.js": "vi.useFakeTimers();",
      // Vitest would transform the linked package, which it does not do with an installed one.
      "vitest.config.js": `const server = { deps: { external: [/dist.[^/]+js$/] } };
        const common = { globals: true, environment: "jsdom", setupFiles: "setup.js", server };
        const projects = ["forks", "vmThreads"].map((pool) => ({ test: { ...common, name: pool, pool } }));
        export default { test: { projects } };`,
    };
    assert.match(await runProject(files, [join(RUNNERS, "vitest/vitest.mjs"), "run"]), /Tests +4 passed/);
  });

  it("works in Jest, also if the timers are fake before the import", { skip }, async () => {
    const config = { transform: {}, fakeTimers: { enableGlobally: true } };
    const files = {
      "a.test.js": `import { jest } from "@jest/globals";${scenario("assert.ok(setTimeout.clock)", "jest.useRealTimers()")}`,
      "jest.config.json": JSON.stringify(config),
    };
    const args = ["--experimental-vm-modules", join(RUNNERS, "jest/bin/jest.js"), "--no-cache", "--no-watchman"];
    assert.match(await runProject(files, args), /Tests: +1 passed/);
  });
});

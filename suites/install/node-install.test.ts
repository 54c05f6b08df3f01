import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, sep } from "node:path";
import { before, describe, it } from "node:test";
import { npm, ownToolchain, type Packed, packBuilt, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { requireLibraries } from "./consumers.ts";
import { compileAgainst, embedMember, runRaftExample, runReplicaExample, serveOneKey } from "./trial.ts";

/** npm reports these codes if it reaches no registry. Any other failure is a fault of the package. */
const UNREACHABLE = /\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|ENOTCACHED)\b/;
/** What the package holds besides programs, libraries, threads and the pages of `docs/`. */
const BESIDE = [
  "ARCHITECTURE.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  "LICENSE",
  "README.md",
  "package.json",
  "bench/README.md",
  "bench/RESULTS.md",
  "contrib/grafana/dashboard.json",
  "docs/reference/openapi.json",
  "packages/raft/README.md",
  "packages/replicate/README.md",
  ...readdirSync(join(ROOT, "examples"), { recursive: true, encoding: "utf8" })
    .filter((path) => /\.(mjs|md)$/.test(path))
    .map((path) => `examples/${path.replaceAll(sep, "/")}`),
];

const toolchain = ownToolchain();

describe("suites/install/node-install", () => {
  const folder = tempFolder();
  const installed = join(folder, "user");
  let packed: Packed;
  let unreachable = "";
  const ownPaths = (): string[] => packed.paths.filter((path) => !path.startsWith("node_modules/ws/"));
  before(() => {
    packed = packBuilt(toolchain, ROOT, folder);
    mkdirSync(installed);
    try {
      const quietly = ["--prefer-offline", "--no-audit", "--no-fund", "--fetch-retries", "0"];
      npm(toolchain, ["install", ...quietly, packed.tarball], installed);
    } catch (error) {
      unreachable = UNREACHABLE.exec(String((error as { stderr?: unknown }).stderr))?.[0] ?? "";
      if (unreachable === "") throw error;
    }
  });

  it("holds what runs, its types and its licence, and neither sources nor tests", () => {
    const paths = ownPaths();
    for (const path of [
      ...BESIDE,
      "bin/quorate",
      "dist/playground.html",
      "dist/quorate.js",
      "dist/raft.js",
      "dist/replicate.js",
      "dist/node-storage-worker-main.js",
    ])
      assert.ok(paths.includes(path), `${path} is missing`);
    const others = paths.filter(
      (path) =>
        !BESIDE.includes(path) &&
        !/^(bin\/[a-z.]+|contrib\/(prometheus\/)?[a-z.]+|dist\/[a-z-]+\.(c?js(\.map)?|html|script\.js|d\.c?ts|LICENSE)|dist\/ui\/[\w-]+\.[a-z]+|dist\/types\/(.+\.d\.ts|package\.json)|docs\/.+\.(md|png|svg))$/.test(
          path,
        ),
    );
    assert.deepEqual(others, []);
    assert.deepEqual(
      paths.filter((path) => /test/.test(path)),
      ["docs/internals/testing.md", "examples/cluster.test.mjs"],
    );
  });

  it("holds every file that the build writes", () => {
    const missing = readdirSync(join(ROOT, "dist"), { recursive: true, encoding: "utf8" })
      .map((path) => `dist/${path.replaceAll(sep, "/")}`)
      .filter((path) => !packed.paths.includes(path) && statSync(join(ROOT, path)).isFile());
    assert.deepEqual(missing, [], "add them to `files` in package.json");
  });

  it("serves from a checkout, too, with Node's flags for it", async () => {
    assert.equal(await serveOneKey(toolchain, folder, join(ROOT, "bin/quorate")), "hello, quorum");
  });

  const withPackages = (name: string, check: () => void | Promise<void>): void => {
    it(name, async (t) => {
      if (unreachable !== "") return t.skip(`npm reaches no registry: ${unreachable}`);
      await check();
    });
  };

  withPackages("gives the command, which serves", async () => {
    assert.equal(await serveOneKey(toolchain, installed), "hello, quorum");
  });

  withPackages("gives the raft library", () => {
    assert.equal(runRaftExample(toolchain, installed, "quorate/raft"), "[ 'hello, quorum' ]\n".repeat(3));
  });

  withPackages("gives replicated state machines", () => {
    runReplicaExample(toolchain, installed);
  });

  withPackages("gives members to programs", () => {
    assert.deepEqual(JSON.parse(embedMember(toolchain, installed)), { health: "true", reason: "" });
  });

  withPackages("gives every library to require", () => requireLibraries(toolchain, installed));

  withPackages("names the TypeScript file and line of an error, with --enable-source-maps", () => {
    const calls = [
      '(await import("quorate")).startCluster({ size: 0 })',
      '(await import("quorate/client")).connect({ endpoints: [] })',
      'require("./node_modules/quorate/dist/client.cjs").connect({ endpoints: [] })',
      '(await import("quorate/client/fetch")).connect({ endpoints: [] })',
      'new (await import("quorate/raft")).MemoryStorage().term(5)',
      '(await import("quorate/replicate")).startReplica({ id: 0 })',
    ];
    for (const call of calls) {
      const args = ["--enable-source-maps", "-e", `(async () => ${call})().catch((error) => console.log(error.stack))`];
      const stack = execFileSync(toolchain.node, args, { cwd: installed, encoding: "utf8" });
      const [, file, line, column] = /^ +at .*quorate.(packages.+\.ts):(\d+):(\d+)/m.exec(stack) ?? assert.fail(stack);
      const source = readFileSync(join(ROOT, file), "utf8").split("\n")[line - 1];
      assert.match(source.slice(column - 1), /^new \w*(Error|Violation)\(/, stack);
    }
  });

  withPackages("gives types that stand alone", () => {
    compileAgainst(
      installed,
      `import { type EmbeddedMember, startMember } from "quorate";
      import { type Config, type Entry, MemoryStorage, RawNode } from "quorate/raft";
      import { fileStorage, httpTransport, type Replica, startReplica } from "quorate/replicate";
      await using member: EmbeddedMember = await startMember({ flags: { "snapshot-count": 10 } });
      const config: Config = { id: 1n, storage: new MemoryStorage(), electionTick: 10, heartbeatTick: 1, maxInflightMsgs: 256 };
      const entries: readonly Entry[] = new RawNode(config).ready().entries;
      // @ts-expect-error: ids are bigints; were the types not found, anything would do.
      const wrong: Config = { ...config, id: 1 };
      const machine = { apply: (command: Uint8Array) => command.length, snapshot: () => new Uint8Array(), restore() {} };
      const ports = { storage: fileStorage("data"), transport: httpTransport() };
      await using replica: Replica<number> = await startReplica({ id: 1, members: { 1: "http://127.0.0.1:7001" }, machine, ...ports });
      // @ts-expect-error: the result is that of apply.
      const text: string = await replica.propose(new Uint8Array());
      export const all = [entries, wrong, member.endpoint, text];`,
    );
  });
});

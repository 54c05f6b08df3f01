/**
 * `npm run test:install [-- NODE...]`: makes the packages in a fresh clone of the last commit, and has them installed by each generation of Node
 * with its npm, as tarballs and from git; then tries Bun, Deno, pnpm, esbuild and TypeScript 5.
 * Prints a line for each; the exit code is 1 where one failed. Takes some minutes and a registry.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { messageOf } from "@quorate/base";
import { findChromium, NO_CHROMIUM } from "@quorate/testkit";
import { tryConsumers } from "./package/consumers.ts";
import { commandsOf, stagesOf } from "./package/dockerfile.ts";
import { trySetupExamples } from "./package/manual-setup.ts";
import {
  compileAgainst,
  environment,
  npm,
  ownToolchain,
  runRaftExample,
  serveOneKey,
  type Toolchain,
} from "./package/trial.ts";

const ROOT = join(import.meta.dirname, "../..");
/** Of npm, the version that comes with each Node. */
const GENERATIONS: Readonly<Record<string, string>> = { "20": "10", "22": "10", "24": "11" };
const QUIETLY = ["--prefer-offline", "--no-audit", "--no-fund"];
const PRINTED = "[ 'hello, quorum' ]\n".repeat(3);

const folder = mkdtempSync(join(tmpdir(), "quorate-installs-"));
const clone = join(folder, "clone");
let isWhole = true;
try {
  const asked = process.argv.slice(2);
  execFileSync("git", ["clone", "--quiet", ROOT, clone]);
  const own = ownToolchain();
  await tell("npm ci in a fresh clone", () => void npm(own, ["ci", ...QUIETLY], clone));
  await tell("npm pack", () => void npm(own, ["pack", "--pack-destination", folder], clone));
  await tell("npm pack -w @quorate/raft", () => {
    npm(own, ["pack", "-w", "@quorate/raft", "--pack-destination", folder], clone);
    if (existsSync(join(clone, "packages/raft/dist/node_modules"))) throw new Error("it left something behind");
  });
  await tell("the Dockerfile's commands", () => buildAsDocker(own));
  await trySetupExamples({ clone, tarball: packed("quorate-0"), folder }, tell);
  await tryConsumers(packed("quorate-0"), folder, tell);
  await tell("the installed dashboard in Chromium", () => tryDashboard(own));
  for (const version of asked.length === 0 ? Object.keys(GENERATIONS) : asked) await tryGeneration(version);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exitCode = isWhole ? 0 : 1;

async function tryGeneration(version: string): Promise<void> {
  const tools = join(folder, `node-${version}`);
  mkdirSync(tools);
  const wanted = [`node@${version}`, `npm@${GENERATIONS[version] ?? "latest"}`];
  npm(ownToolchain(), ["install", ...QUIETLY, ...wanted], tools);
  const toolchain: Toolchain = {
    node: join(tools, "node_modules/node/bin/node"),
    npm: join(tools, "node_modules/npm/bin/npm-cli.js"),
  };
  const label = `Node ${version}, npm ${npm(toolchain, ["--version"], tools).trim()}`;
  await tell(`${label}: quorate from its tarball`, () => tryServer(toolchain, packed("quorate-0")));
  await tell(`${label}: quorate from git`, () => tryServer(toolchain, `git+${pathToFileURL(clone).href}`));
  await tell(`${label}: @quorate/raft from its tarball`, () => {
    const user = install(toolchain, packed("quorate-raft-"));
    expect(runRaftExample(toolchain, user, "@quorate/raft"), PRINTED);
    compileAgainst(
      user,
      `import { RawNode } from "@quorate/raft"; export const id: bigint = new RawNode({} as never).status().id;`,
    );
  });
}

/** Does what the Dockerfile's first stage does, in a folder with what it copies, and serves from what the second one takes. */
async function buildAsDocker(toolchain: Toolchain): Promise<void> {
  const context = join(folder, "context");
  execFileSync("git", ["clone", "--quiet", ROOT, context]);
  rmSync(join(context, ".git"), { recursive: true });
  const [stage = []] = stagesOf(readFileSync(join(context, "Dockerfile"), "utf8"));
  for (const command of commandsOf(stage))
    execFileSync(command, { cwd: context, env: environment(toolchain.node), shell: true, stdio: "pipe" });
  expect(await serveOneKey(toolchain, join(context, "installed")), "hello, quorum");
}

async function tryServer(toolchain: Toolchain, source: string): Promise<void> {
  const user = install(toolchain, source);
  expect(await serveOneKey(toolchain, user), "hello, quorum");
  expect(runRaftExample(toolchain, user, "quorate/raft"), PRINTED);
}

function tryDashboard(toolchain: Toolchain): void {
  if (findChromium() === undefined) throw new Error(NO_CHROMIUM);
  const command = join(install(toolchain, packed("quorate-0")), "node_modules/quorate/bin/quorate");
  const env = { ...environment(toolchain.node), QUORATE_INSTALLED: command };
  // The runner reports failures on its standard output.
  const test = [join(ROOT, "tools/dist/run-tests.js"), "dashboard/dist/frame/process-shell"];
  execFileSync(toolchain.node, test, { env, stdio: ["ignore", "inherit", "pipe"] });
}

/** Installs into an empty folder, which it gives. */
function install(toolchain: Toolchain, source: string): string {
  const user = mkdtempSync(join(folder, "user-"));
  npm(toolchain, ["install", ...QUIETLY, source], user);
  return user;
}

function packed(prefix: string): string {
  return join(folder, readdirSync(folder).find((name) => name.startsWith(prefix) && name.endsWith(".tgz")) ?? prefix);
}

function expect(actual: string, wanted: string): void {
  if (actual !== wanted) throw new Error(`it gave ${JSON.stringify(actual)}`);
}

/** A line with the time that it took, or with what went wrong. */
async function tell(what: string, action: () => void | Promise<void>): Promise<void> {
  const begun = performance.now();
  let outcome = "ok";
  try {
    await action();
  } catch (error) {
    isWhole = false;
    outcome = `FAILED: ${messageOf(error)}\n${String((error as { stderr?: unknown }).stderr ?? "")}`;
  }
  process.stdout.write(
    `${what.padEnd(52)} ${((performance.now() - begun) / 1000).toFixed(1).padStart(6)} s  ${outcome}\n`,
  );
}

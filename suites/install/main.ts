/**
 * `npm run suite -- install [[--quick] NODE...]` installs the last commit with npm 11 and 12, from a tarball and from
 * git, and has each installation serve a write. It also tries the manual's commands, musl, Bun, Deno, pnpm, esbuild and
 * TypeScript 5. `--quick` compiles only once, and runs only the Dockerfile's commands, the global installs and the alias.
 * It needs a registry, can skip only musl, and prints a line for each step. The exit code is 1 if a step failed.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { messageOf } from "@quorate/base";
import {
  environment,
  findChromium,
  NO_CHROMIUM,
  npm,
  ownToolchain,
  packBuilt,
  QUIETLY,
  type Toolchain,
} from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { skipStep } from "../common/skip.ts";
import { buildContextOf } from "./build-context.ts";
import { tryConsumers } from "./consumers.ts";
import { commandsOf, stagesOf } from "./dockerfile.ts";
import { downloadNode, downloadNpm, installLocally, tryGlobalInstall, tryLocalInstall } from "./installs.ts";
import { tryClientPackage, tryRaftPackage } from "./libraries.ts";
import { trySetupExamples } from "./manual-setup.ts";
import { tryMusl, whyNoMusl } from "./musl.ts";
import { serveOneKey } from "./trial.ts";

const NODE_VERSIONS = ["26"];
/** Node 26 comes with the first of these. */
const NPM_VERSIONS = ["11", "12"];

const { values, positionals } = parseArgs({ options: { quick: { type: "boolean" } }, allowPositionals: true });
const isQuick = values.quick === true;
const own = ownToolchain();
const folder = mkdtempSync(join(tmpdir(), "quorate-installs-"));
const clone = join(folder, "clone");
const gitUrl = `git+${pathToFileURL(clone).href}`;
const context = join(folder, "context");
/** This folder holds the contents of the package, with another name in package.json, as a release has. */
const renamed = join(folder, "package");
try {
  execFileSync("git", ["clone", "--quiet", ROOT, clone]);
  await tell("the Dockerfile's commands", buildAsDocker);
  await tell("a release under another name, with an alias", tryAlias);
  if (!isQuick) await tryCheckout();
  for (const version of positionals.length === 0 ? NODE_VERSIONS : positionals) {
    const node = downloadNode(version, folder);
    for (const major of NPM_VERSIONS) await tryToolchain({ node, npm: downloadNpm(major, folder) }, version);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}

/** Runs the Dockerfile's first stage on the build context, and serves from the folder that the second stage copies. */
async function buildAsDocker(): Promise<void> {
  for (const path of buildContextOf(clone)) cpSync(join(clone, path), join(context, path));
  const [stage = []] = stagesOf(readFileSync(join(clone, "Dockerfile"), "utf8"));
  const env = { ...environment(own.node), npm_config_prefer_offline: "true" };
  for (const command of commandsOf(stage)) execFileSync(command, { cwd: context, env, shell: true, stdio: "pipe" });
  const { files } = JSON.parse(readFileSync(join(clone, "package.json"), "utf8")) as { files: string[] };
  const missing = files.filter((path) => !path.includes("*") && !existsSync(join(context, path)));
  assert.deepEqual(missing, [], `the build context lacks ${missing.join(", ")}`);
  assert.equal(await serveOneKey(own, join(context, "installed")), "hello, quorum");
}

async function tryAlias(): Promise<void> {
  execFileSync("tar", ["-xzf", tarballIn(context)], { cwd: folder });
  npm(own, ["pkg", "set", "name=@owner/database"], renamed);
  await tryLocalInstall(own, `quorate@file:${packBuilt(own, renamed, folder).tarball}`, folder);
}

/** Makes all packages in the clone, and tries the manual's commands and the other runtimes. */
async function tryCheckout(): Promise<void> {
  await tell("npm ci in a fresh clone", () => void npm(own, ["ci", ...QUIETLY], clone));
  await tell("npm pack", () => void npm(own, ["pack", "--pack-destination", folder], clone));
  await tell("npm run libraries", () => void npm(own, ["run", "libraries", folder], clone));
  await trySetupExamples({ clone, tarball: tarballIn(folder), folder }, tell);
  await tryConsumers(tarballIn(folder), folder, tell);
  await tell("the installed dashboard in Chromium", tryDashboard);
  const noMusl = whyNoMusl();
  if (noMusl === undefined) await tell("musl, in a root without glibc", () => tryMusl(tarballIn(folder), folder));
  else skipStep("musl", noMusl);
}

async function tryToolchain(toolchain: Toolchain, nodeVersion: string): Promise<void> {
  const label = `Node ${nodeVersion}, npm ${npm(toolchain, ["--version"], folder).trim()}`;
  const prefix = mkdtempSync(join(folder, "global-"));
  await tell(`${label}: npm pack --json`, () =>
    assert.ok(packBuilt(toolchain, renamed, folder).paths.includes("dist/quorate.js")),
  );
  await tell(`${label}: global, from git`, () => tryGlobalInstall(toolchain, gitUrl, prefix));
  await tell(`${label}: global, from the tarball`, () => tryGlobalInstall(toolchain, tarballIn(context), prefix));
  if (isQuick) return;
  await tell(`${label}: global, upgraded from git`, () => tryGlobalInstall(toolchain, gitUrl, prefix));
  await tell(`${label}: local, from git`, () => tryLocalInstall(toolchain, gitUrl, folder));
  await tell(`${label}: local, from the tarball`, () => tryLocalInstall(toolchain, tarballIn(folder), folder));
  const alone = (name: string): string =>
    installLocally(toolchain, tarballIn(folder, RegExp(`^quorate-${name}-`)), folder);
  await tell(`${label}: @quorate/client from its tarball`, () => tryClientPackage(toolchain, alone("client")));
  await tell(`${label}: @quorate/raft from its tarball`, () => tryRaftPackage(toolchain, alone("raft")));
}

function tryDashboard(): void {
  if (findChromium() === undefined) throw new Error(NO_CHROMIUM);
  const command = join(installLocally(own, tarballIn(folder), folder), "node_modules/quorate/bin/quorate");
  const env = { ...environment(own.node), QUORATE_INSTALLED: command };
  // The runner reports failures on its standard output.
  const test = [join(ROOT, "tools/runner/main.ts"), "dashboard/src/frame/process-shell"];
  execFileSync(own.node, test, { env, stdio: ["ignore", "inherit", "pipe"] });
}

function tarballIn(parent: string, pattern: RegExp = /^quorate-\d.*\.tgz$/): string {
  const name = readdirSync(parent).find((one) => pattern.test(one));
  if (name === undefined) throw new Error(`no earlier step has packed ${pattern.source}`);
  return join(parent, name);
}

/** Runs a step, and prints a line with its duration and its outcome. */
async function tell(what: string, action: () => void | Promise<void>): Promise<void> {
  const begun = performance.now();
  let outcome = "ok";
  try {
    await action();
  } catch (error) {
    process.exitCode = 1;
    outcome = `FAILED: ${messageOf(error)}\n${String((error as { stderr?: unknown }).stderr ?? "")}`;
  }
  process.stdout.write(
    `${what.padEnd(52)} ${((performance.now() - begun) / 1000).toFixed(1).padStart(6)} s  ${outcome}\n`,
  );
}

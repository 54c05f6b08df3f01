/** Installs the package in each way that the README offers, and has the installed command serve a write. */
import assert from "node:assert/strict";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { npm, ownToolchain, QUIETLY, type Toolchain } from "@quorate/testkit";
import { runRaftExample, serveOneKey } from "./trial.ts";

export const RAFT_EXAMPLE_OUTPUT: string = "[ 'hello, quorum' ]\n".repeat(3);

/** Downloads a major version of Node into a new folder below `parent`, and returns the path of the program. */
export function downloadNode(version: string, parent: string): string {
  // The package `node` would fetch this one in an install script, which npm 12 does not run.
  const name = `node-${process.platform}-${process.arch}`.replace("darwin-arm64", "bin-darwin-arm64");
  return join(installLocally(ownToolchain(), `${name}@${version}`, parent), "node_modules", name, "bin/node");
}

/** Downloads a major version of npm into a new folder below `parent`, and returns the path of its script. */
export function downloadNpm(version: string, parent: string): string {
  return join(installLocally(ownToolchain(), `npm@${version}`, parent), "node_modules/npm/bin/npm-cli.js");
}

/** Installs `source` into a new project below `parent`, and returns the project's folder. */
export function installLocally(toolchain: Toolchain, source: string, parent: string): string {
  const project = mkdtempSync(join(parent, "project-"));
  install(toolchain, source, project);
  return project;
}

/** Installs `source` as a project's dependency, and uses the command and a library. */
export async function tryLocalInstall(toolchain: Toolchain, source: string, parent: string): Promise<void> {
  const project = installLocally(toolchain, source, parent);
  assert.equal(await serveOneKey(toolchain, project), "hello, quorum");
  assert.equal(runRaftExample(toolchain, project, "quorate/raft"), RAFT_EXAMPLE_OUTPUT);
}

/** Installs `source` with `--global` into the folder `prefix`, which may hold an earlier installation, and uses the command. */
export async function tryGlobalInstall(toolchain: Toolchain, source: string, prefix: string): Promise<void> {
  install(toolchain, source, prefix, "--global");
  // A write does not load every dependency, but `npm ls` fails if one is missing.
  npm(toolchain, ["ls", "--all", "--global", "--prefix", prefix], prefix);
  const home = mkdtempSync(join(prefix, "member-"));
  assert.equal(await serveOneKey(toolchain, home, join(prefix, "bin/quorate")), "hello, quorum");
}

function install(toolchain: Toolchain, source: string, prefix: string, ...flags: string[]): void {
  const needsConsent = source.startsWith("git+") && majorOfNpm(toolchain, prefix) >= 12;
  const consent = needsConsent ? ["--allow-git=root"] : [];
  npm(toolchain, ["install", ...QUIETLY, ...flags, ...consent, "--prefix", prefix, source], prefix);
}

function majorOfNpm(toolchain: Toolchain, folder: string): number {
  return Number.parseInt(npm(toolchain, ["--version"], folder), 10);
}

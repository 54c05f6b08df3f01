/**
 * `npm run build`. JavaScript, because nothing is compiled before it. It says what it does on standard error, since a first time takes a while.
 * As npm's `prepare` it builds only for a package that is being made, of a git URL too: an install in a checkout leaves it to the first command.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";

const ROOT = join(import.meta.dirname, "..");
const COMPILER = join(ROOT, "node_modules/typescript/bin/tsc");
const BUNDLER = join(ROOT, "tools/dist/bundle-main.js");
/** What a package is made of, and with: a third of all code. */
const FOR_PACKAGE = ["packages/cli", "packages/raftexample", "tools"];
/** What packing the raft library leaves where it was killed; from there Node would take old code. */
const LEFT_BY_PACK = join(ROOT, "packages/raft/dist/node_modules");

// npm says what a package resolves to where it packs one, and not after an install.
const { npm_lifecycle_event: event, npm_package_resolved: packed } = process.env;
const isForPackage = event === "prepack" || (event === "prepare" && packed !== undefined);
if (isForPackage || event !== "prepare") build(isForPackage ? FOR_PACKAGE : []);

/** @param projects all without any. */
function build(projects) {
  const { workspaces } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const missing = workspaces.filter((path) => !existsSync(join(ROOT, "node_modules/@quorate", basename(path))));
  if (missing.length > 0) {
    process.stderr.write(`${missing.join(", ")}: not installed yet; run npm install\n`);
    process.exit(1);
  }
  const isFirst = !existsSync(BUNDLER);
  process.stderr.write(`building Quorate${isFirst ? "; the first time takes a while" : ""} ...\n`);
  rmSync(LEFT_BY_PACK, { recursive: true, force: true });
  run(COMPILER, "-b", ...projects);
  run(BUNDLER);
}

/** Ends this process where the program fails, which has said why. */
function run(...args) {
  const { status } = spawnSync(process.execPath, args, { cwd: ROOT, stdio: ["ignore", 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

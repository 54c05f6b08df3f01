/**
 * `npm run build`. JavaScript, because nothing is compiled yet. Reports progress on stderr, since a first build is
 * slow. As npm's `prepare` it builds only when a package is packed, also from a git URL; after an install in a checkout
 * the first command builds.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { beginBuild, finishFullBuild, hashInputs, isUpToDate } from "./build-stamp.js";
import { INSTALL_INTO_CLONE, isInnerGlobalInstall, restoreGlobalFolder } from "./global-git-install.js";

const ROOT = join(import.meta.dirname, "..");
const COMPILER = join(ROOT, "node_modules/typescript/bin/tsc");
const BUNDLER = join(ROOT, "tools/dist/bundle-main.js");
/** The projects needed to build the package: a third of all code. */
const FOR_PACKAGE = ["packages/cli", "packages/raftexample", "tools"];

// npm sets the resolved location when it packs a package, but not after an install.
const { npm_lifecycle_event: event, npm_package_resolved: packed } = process.env;
const isForPackage = event === "prepack" || (event === "prepare" && packed !== undefined);
if (isInnerGlobalInstall()) {
  // npm runs this script again when it packs the clone, and that run builds.
  restoreGlobalFolder(ROOT);
  run(process.env.npm_execpath, ...INSTALL_INTO_CLONE, "--prefix", ROOT);
} else if (isForPackage) build(FOR_PACKAGE, hashInputs(ROOT));
else if (event !== "prepare") buildIfChanged();

function buildIfChanged() {
  const inputs = hashInputs(ROOT);
  if (isUpToDate(ROOT, inputs)) return;
  build([], inputs);
  finishFullBuild(ROOT, inputs);
}

/** Compiles the given projects, or all of them if the list is empty, and then bundles the package. */
function build(projects, inputs) {
  const { workspaces } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const missing = workspaces.filter((path) => !existsSync(join(ROOT, "node_modules/@quorate", basename(path))));
  if (missing.length > 0) {
    process.stderr.write(`${missing.join(", ")}: not installed yet; run npm install\n`);
    process.exit(1);
  }
  const isFirst = !existsSync(BUNDLER);
  process.stderr.write(`building Quorate${isFirst ? "; the first time takes a while" : ""} ...\n`);
  beginBuild(ROOT, inputs);
  run(COMPILER, "-b", ...projects);
  run(BUNDLER);
}

/** Exits if the program fails; it has printed the reason. */
function run(...args) {
  const { status } = spawnSync(process.execPath, args, { cwd: ROOT, stdio: ["ignore", 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * Decides whether a build can be skipped. A full build ends by writing a stamp, which has a hash of what the build read
 * and a list of what it wrote. Every build first removes that hash, so a partial or interrupted one never counts.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** `npm run clean` removes the stamp together with the output. */
const STAMP = "tools/dist/build-stamp.json";
const INPUTS = [
  "packages",
  "tools",
  "bench",
  "suites",
  "examples/sqlite",
  "docs/guides/walkthrough.md",
  "docs/guides/walkthrough.zh-CN.md",
  "package.json",
  "package-lock.json",
  // npm lists here what it has installed, which can differ from the lockfile.
  "node_modules/.package-lock.json",
];
const COPIED_EXAMPLE = "packages/replicate/example";
const isGenerated = (path) => /\/(dist|node_modules)$|^bench\/results$/.test(path) || path === COPIED_EXAMPLE;

/** Hashes the contents and not the times, because every `npm install` writes the lockfiles again. */
export function hashInputs(root) {
  const hash = createHash("sha256").update(`${process.version} ${process.platform} ${process.arch}`);
  const configurations = readdirSync(root).filter((name) => /^tsconfig.*\.json$/.test(name));
  for (const path of listFiles(root, [...INPUTS, ...configurations], isGenerated)) {
    const contents = readFileSync(join(root, path));
    hash.update(`\0${path}\0${contents.length}\0`).update(contents);
  }
  return hash.digest("hex");
}

export function isUpToDate(root, inputs) {
  const stamp = readStamp(root);
  return stamp.inputs === inputs && stamp.outputs.every(([path, version]) => versionOf(root, path) === version);
}

/** The compiler does not notice that one of its files is missing, so this makes it forget the projects that lack one. */
export function beginBuild(root) {
  const { outputs } = readStamp(root);
  const isMissing = ([path]) => !existsSync(join(root, path));
  const incomplete = new Set(outputs.filter(isMissing).map(([path]) => path.replace(/\/dist\/.*/, "/dist")));
  for (const [path] of outputs) {
    if (path.endsWith(".tsbuildinfo") && incomplete.has(dirname(path))) rmSync(join(root, path), { force: true });
  }
  writeStamp(root, { outputs });
}

/** `inputs` is the hash from before the build, so a file that was saved meanwhile causes another build. */
export function finishFullBuild(root, inputs) {
  const packages = readdirSync(join(root, "packages")).map((name) => `packages/${name}`);
  const compiled = [...packages, "tools", "bench", "suites"].map((project) => `${project}/dist`);
  const folders = ["dist", COPIED_EXAMPLE, ...compiled].filter((path) => existsSync(join(root, path)));
  const paths = listFiles(root, folders, (path) => path === STAMP);
  writeStamp(root, { inputs, outputs: paths.map((path) => [path, versionOf(root, path)]) });
}

function listFiles(root, paths, isLeftOut) {
  return paths.toSorted().flatMap((path) => {
    const stats = isLeftOut(path) ? undefined : statSync(join(root, path), { throwIfNoEntry: false });
    if (!stats?.isDirectory()) return stats?.isFile() ? [path] : [];
    const children = readdirSync(join(root, path)).map((name) => `${path}/${name}`);
    return listFiles(root, children, isLeftOut);
  });
}

function versionOf(root, path) {
  const stats = statSync(join(root, path), { throwIfNoEntry: false });
  return stats && `${stats.size} ${stats.mtimeMs}`;
}

function readStamp(root) {
  try {
    return JSON.parse(readFileSync(join(root, STAMP), "utf8"));
  } catch {
    // A missing or torn stamp only costs a build.
    return { outputs: [] };
  }
}

function writeStamp(root, stamp) {
  mkdirSync(dirname(join(root, STAMP)), { recursive: true });
  writeFileSync(join(root, STAMP), JSON.stringify(stamp));
}

/**
 * Decides whether a build can be skipped, and what the compiler must not skip. A full build ends by writing a stamp,
 * which lists what the build read and wrote. Every build first marks the stamp as unfinished, so a partial or
 * interrupted one never counts.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";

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
const isBuildInfo = (path) => path.endsWith(".tsbuildinfo");
const PLATFORM = `${process.version} ${process.platform} ${process.arch}`;

/** Hashes the contents and not the times, because every `npm install` writes the lockfiles again. */
export function hashInputs(root) {
  const configurations = readdirSync(root).filter((name) => /^tsconfig.*\.json$/.test(name));
  const paths = listFiles(root, [...INPUTS, ...configurations], isGenerated);
  const hashOf = (contents) => createHash("sha256").update(contents).digest("base64");
  return Object.fromEntries(paths.map((path) => [path, hashOf(readFileSync(join(root, path)))]));
}

export function isUpToDate(root, inputs) {
  const { finishedOn, hashes, outputs } = readStamp(root);
  const isUnchanged = ([path, version]) => versionOf(root, path) === version;
  return finishedOn === PLATFORM && isDeepStrictEqual(hashes, inputs) && outputs.every(isUnchanged);
}

export function beginBuild(root, inputs) {
  const { hashes, outputs } = readStamp(root);
  forgetIncomplete(root, outputs);
  backdateDoubtful(root, inputs, { hashes, outputs });
  writeStamp(root, { hashes, outputs });
}

/** The compiler does not notice that one of its files is missing, so this makes it forget the projects that lack one. */
function forgetIncomplete(root, outputs) {
  const isMissing = ([path]) => !existsSync(join(root, path));
  const incomplete = new Set(outputs.filter(isMissing).map(([path]) => path.replace(/\/dist\/.*/, "/dist")));
  for (const [path] of outputs) {
    if (isBuildInfo(path) && incomplete.has(dirname(path))) rmSync(join(root, path), { force: true });
  }
}

/**
 * The compiler skips a project whose .tsbuildinfo is newer than its inputs, but a file can change and keep an old time,
 * as after `mv x.bak x`. With an old .tsbuildinfo, the compiler compares the contents instead. That is slower, so we
 * backdate only those that are newer than a changed input, and those of a build whose inputs the stamp does not list.
 */
function backdateDoubtful(root, inputs, { hashes, outputs }) {
  const timeOf = (path) => statSync(join(root, path)).mtimeMs;
  const changed = Object.keys(inputs).filter((path) => inputs[path] !== hashes[path]);
  const oldestChangeMs = Math.min(...changed.map(timeOf));
  const versions = new Map(outputs);
  for (const path of listOutputs(root).filter(isBuildInfo)) {
    const isListed = versions.get(path) === versionOf(root, path);
    if (!isListed || timeOf(path) >= oldestChangeMs) utimesSync(join(root, path), 0, 0);
  }
}

/** `inputs` has the hashes from before the build, so a file that was saved meanwhile causes another build. */
export function finishFullBuild(root, inputs) {
  const outputs = listOutputs(root).map((path) => [path, versionOf(root, path)]);
  writeStamp(root, { finishedOn: PLATFORM, hashes: inputs, outputs });
}

function listOutputs(root) {
  const packages = readdirSync(join(root, "packages")).map((name) => `packages/${name}`);
  const compiled = [...packages, "tools", "bench", "suites"].map((project) => `${project}/dist`);
  const folders = ["dist", COPIED_EXAMPLE, ...compiled].filter((path) => existsSync(join(root, path)));
  return listFiles(root, folders, (path) => path === STAMP);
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
    return { hashes: {}, ...JSON.parse(readFileSync(join(root, STAMP), "utf8")) };
  } catch {
    // A missing or torn stamp only costs a build.
    return { hashes: {}, outputs: [] };
  }
}

function writeStamp(root, stamp) {
  mkdirSync(dirname(join(root, STAMP)), { recursive: true });
  writeFileSync(join(root, STAMP), JSON.stringify(stamp));
}

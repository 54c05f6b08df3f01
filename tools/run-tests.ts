/**
 * `npm test`: runs the compiled tests. Tests of pure code share a few processes, because starting one costs more than
 * they do; each file of tests that use files, sockets or processes gets its own. Prints a line for each suite, the
 * slowest files, every skip, every failure in full, and the totals.
 *
 *     npm test                     all but the long files (see long-tests.ts)
 *     npm test -- --long           all, and sets LONG=1: more rounds of kills, restarts and simulated runs
 *     npm run test:unit            only unit tests (see `isUnitTest`); takes the same arguments
 *     npm test -- --node-dependent only files that can depend on the version of Node (see node-version.ts)
 *     npm test -- raft wal         files whose path contains one of the words
 *     npm test -- --name=restart   tests whose name matches the pattern
 *     npm test -- --seed=7         sets SEED for every randomized test
 *     npm test -- --fuzz=100000    sets FUZZ_CASES: fuzz tests try that many inputs each, and measure time
 *     npm test -- --expect-skips=F fails on a skip whose reason contains no line of that file; may be repeated
 *     npm test -- --rewrite        sets REWRITE=1: data-driven files are rewritten with the actual output
 */
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative, sep } from "node:path";
import { run } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { hideExtraCas } from "./extra-cas.ts";
import { LoadAwareTimeout } from "./load-aware-timeout.ts";
import { LONG_TESTS } from "./long-tests.ts";
import { dependsOnNodeVersion } from "./node-version.ts";
import { toSourceLines } from "./source-lines.ts";
import { CONCURRENCY, type Priority, runInLanes } from "./test-lanes.ts";
import { TestReport } from "./test-report.ts";
import { IN_PRODUCT } from "./tidy/layers.ts";
import { ROOT, readSources } from "./tidy/repository.ts";

/** A test file may take this long before it counts as hung, on a machine without other work. */
const FILE_TIMEOUT_MS = 180_000;
/** A process with this niceness gets a tenth of the time that a normal one gets, on a busy processor. */
const LOW = { niceness: 10, timeoutMs: 10 * FILE_TIMEOUT_MS } as const;
/** Processes that each kind of pure tests shares: enough for each to finish well within that time on a slow machine. */
const SHARED_PROCESSES = 8;
/** Tests that use files, sockets or processes say so in their name, as the code does. */
const TOUCHES_NODE = /\/(node-|process-)[^/]*$|-main\.test\.js$/;
/** Tests that have no deadline and read no clock. */
const ONLY_COMPUTES = [
  /\/packages\/(proto|raft|mvcc|machine|member|control|sim|testkit)\/dist\/(.+\/)?(?!node-|process-)[^/]+$/,
  /\/packages\/storage\/dist\/wal\/(?!node-|process-)[^/]+$/,
  /\/node-sim-(seeds|regressions)\.test\.js$/,
];
/** Slow files go first, so that none is left running alone at the end. */
const IS_SLOW = /\/(process-|node-sim-|package\/node-)[^/]*$/;
/** In the code of a file that tries many random inputs, or starts a process. */
const IS_COSTLY = /\b(withSeed|drawSeed|fuzz|startEtcd)\(|"(fast-check|node:child_process)"/;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    name: { type: "string" },
    seed: { type: "string" },
    fuzz: { type: "string" },
    rewrite: { type: "boolean" },
    unit: { type: "boolean" },
    long: { type: "boolean" },
    "node-dependent": { type: "boolean" },
    "expect-skips": { type: "string", multiple: true },
  },
});
if (values.seed !== undefined) process.env["SEED"] = values.seed;
if (values.fuzz !== undefined) process.env["FUZZ_CASES"] = values.fuzz;
if (values.rewrite === true) process.env["REWRITE"] = "1";
if (values.long === true) process.env["LONG"] = "1";
hideExtraCas(process.env);
const expectedSkips = values["expect-skips"]?.flatMap((file) => readFileSync(file, "utf8").match(/^[^#\s].*/gm) ?? []);

const sources = values["node-dependent"] === true ? readSources() : undefined;
const selected = compiledTests().filter((path) => isWanted(path.slice(ROOT.length)));
const isNarrowed = positionals.length > 0 || values.name !== undefined || sources !== undefined;
const leftOut =
  values.long === true || isNarrowed ? [] : selected.filter((path) => LONG_TESTS.includes(sourceName(path)));
const wanted = selected.filter((path) => !leftOut.includes(path));
// The unit tests are too few for a lane of low priority.
const computing = values.unit === true ? [] : wanted.filter((path) => ONLY_COMPUTES.some((kind) => kind.test(path)));
const others = wanted.filter((path) => !computing.includes(path));
/** Below `dist`, where a .js file is a module. */
const sharedFolder = mkdtempSync(join(import.meta.dirname, "shared-"));
const files = {
  // The simulator's are the longest.
  computing: [...computing.filter(needsOwnProcess), ...shareProcesses("computing", computing)],
  others: [...shareProcesses("pure", others), ...others.filter(needsOwnProcess)],
};

const report = new TestReport(sourceName, (line) => process.stdout.write(`${toSourceLines(line)}\n`));
await runInLanes(files, runFile);
rmSync(sharedFolder, { recursive: true });
for (const path of leftOut) report.skippedFile(path, "needs --long");
process.exitCode = report.finish(expectedSkips) ? 0 : 1;

function isWanted(path: string): boolean {
  const isNamed = positionals.length === 0 || positionals.some((word) => path.includes(word));
  if (sources !== undefined && !dependsOnNodeVersion(sourceOf(path).slice(1), sources)) return false;
  return isNamed && (values.unit !== true || isUnitTest(path));
}

/** A file of the product that shares a process, and neither draws random inputs nor starts another process. */
function isUnitTest(path: string): boolean {
  if (!IN_PRODUCT.test(path.slice(1)) || needsOwnProcess(path)) return false;
  return !IS_COSTLY.test(readFileSync(join(ROOT, path), "utf8"));
}

function needsOwnProcess(path: string): boolean {
  return TOUCHES_NODE.test(path);
}

async function runFile(file: string, priority: Priority): Promise<void> {
  const timeout = new LoadAwareTimeout(priority === "low" ? LOW.timeoutMs : FILE_TIMEOUT_MS);
  const stream = run({
    files: [priority === "low" ? atLowPriority(file) : file],
    signal: timeout.signal,
    ...(values.name === undefined ? {} : { testNamePatterns: [values.name] }),
  });
  // Node names the file that calls `describe`, which may be a helper.
  const own = needsOwnProcess(file) ? { file } : {};
  stream.on("test:pass", (event) => report.passed({ ...event, ...own }));
  stream.on("test:fail", (event) => report.failed({ ...event, ...own }));
  stream.on("test:stdout", (event) => report.printed(event.message));
  stream.on("test:stderr", (event) => report.printed(event.message));
  stream.resume();
  await once(stream, "end");
  timeout.stop();
}

/** Writes a file that lowers the priority of its process and then imports `file`, and returns its path. */
function atLowPriority(file: string): string {
  const path = join(sharedFolder, `low-${basename(file)}`);
  const lines = [
    'import { getPriority, setPriority } from "node:os";',
    `setPriority(Math.max(getPriority(), ${LOW.niceness}));`,
    `await import(${JSON.stringify(pathToFileURL(file).href)});`,
  ];
  writeFileSync(path, lines.join("\n"));
  return path;
}

/** Writes the files that import the tests which can share a process, distributed round-robin, and returns their paths. */
function shareProcesses(name: string, all: readonly string[]): string[] {
  const tests = all.filter((path) => !needsOwnProcess(path));
  // Each process loads and compiles the product again, which would be a large part of the unit tests' time.
  const count = values.unit === true ? CONCURRENCY : SHARED_PROCESSES;
  const shares = Array.from({ length: count }, (_, share) => tests.filter((_, i) => i % count === share));
  return shares
    .filter((share) => share.length > 0)
    .map((share, i) => {
      const path = join(sharedFolder, `${name}-${i}.js`);
      writeFileSync(path, share.map((test) => `import ${JSON.stringify(pathToFileURL(test).href)};\n`).join(""));
      return path;
    });
}

/** Every x.test.js below a dist folder, with "/" in its path, in a stable order. */
function compiledTests(): string[] {
  const folders = readdirSync(join(ROOT, "packages")).map((name) => join(ROOT, "packages", name, "dist"));
  folders.push(join(ROOT, "tools/dist"), join(ROOT, "bench/dist"), join(ROOT, "conformance/dist"));
  const found = folders.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .map((name) => join(folder, name).replaceAll(sep, "/"))
      .filter((path) => path.endsWith(".test.js") && existsSync(sourceOf(path))),
  );
  return found.sort((a, b) => Number(IS_SLOW.test(b)) - Number(IS_SLOW.test(a)) || (a < b ? -1 : 1));
}

/** The source of a test event's file, which some versions of Node report as a URL. */
function sourceName(file: string): string {
  const path = file.startsWith("file:") ? fileURLToPath(file) : file;
  return sourceOf(`/${relative(ROOT, path).replaceAll(sep, "/")}`).slice(1);
}

/** Compiled tests outlive their source; those do not run. */
function sourceOf(compiled: string): string {
  return compiled
    .replace(/\/(tools|bench|conformance)\/dist\//, "/$1/")
    .replace("/dist/", "/src/")
    .replace(/\.js$/, ".ts");
}

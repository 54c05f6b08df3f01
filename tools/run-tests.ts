/** `npm test`: selects compiled tests, runs them in child processes, and reports. test-options.ts has the usage. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { run } from "node:test";
import { pathToFileURL } from "node:url";
import { messageOf } from "@quorate/base";
import { drawSeed, hideExtraCas, PROGRAMS_FOLDER, tempFolder } from "@quorate/testkit";
import { LoadAwareTimeout } from "./load-aware-timeout.ts";
import { dependsOnNodeVersion } from "./node-version.ts";
import { toSourceLines } from "./source-lines.ts";
import { compiledOf, findTestFiles, needsOwnProcess, planProcesses, type TestProcess } from "./test-files.ts";
import { type Priority, runInLanes } from "./test-lanes.ts";
import { isInLevel } from "./test-levels.ts";
import { readTestOptions, type TestOptions, USAGE } from "./test-options.ts";
import { TestReport } from "./test-report.ts";
import { IN_PRODUCT } from "./tidy/layers.ts";
import { ROOT, readSources } from "./tidy/repository.ts";

/** A test process may take this long before it counts as hung, on a machine without other work. */
const TIMEOUT_MS = 360_000;
/** A process with this niceness gets a tenth of the time that a normal one gets, on a busy processor. */
const LOW_NICENESS = 10;
/** Matches the code of a test that tries many random inputs, or starts a process. */
const IS_COSTLY = /\b(withSeed|drawSeed|fuzz|startEtcd)\(|"(fast-check|node:child_process)"/;

const allFiles = findTestFiles();
const options = optionsOrExit();
const selected = select(allFiles);
if (options.help === true) console.log(USAGE);
else if (options.list === true) console.log(selected.toSorted().join("\n"));
else process.exitCode = (await runSelected()) ? 0 : 1;

function optionsOrExit(): TestOptions {
  try {
    const given = readTestOptions(process.argv.slice(2));
    for (const word of given.words)
      if (!allFiles.some((file) => hasInPath(file, word))) throw new Error(`no test file has "${word}" in its path`);
    return given;
  } catch (error) {
    // The rest of Node's message is about file names that begin with a dash.
    console.error(`${messageOf(error).split(". ", 1)[0]}\n\n${USAGE}`);
    process.exit(2);
  }
}

function select(files: readonly string[]): string[] {
  const { words, level, unit = false } = options;
  const sources = options["node-dependent"] === true ? readSources() : undefined;
  return files
    .filter((file) => words.length === 0 || words.some((word) => hasInPath(file, word)))
    .filter((file) => sources === undefined || dependsOnNodeVersion(file, sources))
    .filter((file) => isInLevel(file, level) && (!unit || isUnitTest(file)));
}

function hasInPath(file: string, word: string): boolean {
  return [file, compiledOf(file)].some((path) => `./${path}`.includes(word) || join(ROOT, path) === word);
}

/** A unit test belongs to the product, shares a process, and neither draws random inputs nor starts a process. */
function isUnitTest(file: string): boolean {
  return IN_PRODUCT.test(file) && !needsOwnProcess(file) && !IS_COSTLY.test(readFileSync(join(ROOT, file), "utf8"));
}

async function runSelected(): Promise<boolean> {
  prepareEnvironment(process.env);
  const processes = planProcesses(selected);
  const report = new TestReport({
    processes: processes.computing.length + processes.others.length,
    expectedSkips: options.expectedSkips,
    print: (line) => console.log(toSourceLines(line)),
  });
  const what = `${selected.length} of ${allFiles.length} test files on Node ${process.version} with --seed=${process.env["SEED"]}`;
  console.log(`Running ${what}`);
  await runInLanes(processes, (next, priority) => runProcess(next, priority, report));
  const leftOut = [
    "Left out: most tests of real clusters, the long simulations, and all that need etcd, a browser or another program.",
    "To run every file: .ci/install && npm run test:all. To run some: npm test -- WORD (see npm test -- --help).",
  ];
  return report.finish([
    `Ran ${what} in ${Math.round(process.uptime())} s.`,
    ...(options.level === "sample" ? leftOut : []),
  ]);
}

function prepareEnvironment(env: NodeJS.ProcessEnv): void {
  env["SEED"] = options.seed ?? `${drawSeed()}`;
  if (options.fuzz !== undefined) env["FUZZ_CASES"] = options.fuzz;
  if (options.rewrite === true) env["REWRITE"] = "1";
  if (options.long === true) env["LONG"] = "1";
  if (options.level === "sample") env["CLIENT_SUITE"] = "quorate";
  env["PATH"] = [join(PROGRAMS_FOLDER, "bin"), env["PATH"]].join(delimiter);
  // The tests start the same programs thousands of times. Node 22 and later then compile them only once.
  env["NODE_COMPILE_CACHE"] ??= tempFolder();
  hideExtraCas(env);
}

async function runProcess({ name, files }: TestProcess, priority: Priority, report: TestReport): Promise<void> {
  const startMs = performance.now();
  const isSlowed = priority === "low" || options.long === true || options.fuzz !== undefined;
  const timeout = new LoadAwareTimeout(TIMEOUT_MS * (isSlowed ? 10 : 1));
  const stream = run({
    files: [entryPoint(files, priority)],
    signal: timeout.signal,
    ...(options.name === undefined ? {} : { testNamePatterns: [options.name] }),
  });
  stream.on("test:pass", (event) => report.passed(name, event));
  stream.on("test:fail", (event) => report.failed(name, event));
  stream.on("test:stdout", (event) => report.printed(event.message));
  stream.on("test:stderr", (event) => report.printed(event.message));
  // Node reports an error that is thrown after its test has ended only as a diagnostic, and fails the whole file.
  stream.on("test:diagnostic", ({ message }) => {
    if (/asynchronous activity/.test(message)) report.printed(`${name}: ${message}`);
  });
  stream.resume();
  await once(stream, "end");
  timeout.stop();
  report.ended(name, performance.now() - startMs);
}

/** Returns the path of a module that runs the test files at this priority. */
function entryPoint(files: readonly string[], priority: Priority): string {
  const compiled = files.map((file) => join(ROOT, compiledOf(file)));
  if (compiled.length === 1 && priority === "normal") return compiled[0]!;
  const lines = compiled.map((path) => `import ${JSON.stringify(pathToFileURL(path).href)};`);
  if (priority === "low")
    lines.push('import os from "node:os";', `os.setPriority(Math.max(os.getPriority(), ${LOW_NICENESS}));`);
  const path = join(tempFolder(), "tests.mjs");
  writeFileSync(path, lines.join("\n"));
  return path;
}

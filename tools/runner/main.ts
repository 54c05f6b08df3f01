/** `npm test`: selects tests, runs them in child processes, and reports. test-options.ts has the usage. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { messageOf } from "@quorate/base";
import { hideExtraCas, PROGRAMS_FOLDER, tempFolder } from "@quorate/testkit";
import { IN_PRODUCT } from "../tidy/layers.ts";
import { ROOT } from "../tidy/repository.ts";
import { findTestFiles, needsOwnProcess, planProcesses, runsAlone } from "./test-files.ts";
import { runInLanes } from "./test-lanes.ts";
import { isInLevel } from "./test-levels.ts";
import { readTestOptions, type TestOptions, USAGE } from "./test-options.ts";
import { runProcess } from "./test-process.ts";
import { TestReport } from "./test-report.ts";
import { type FileTimes, timesTable } from "./test-times.ts";

const TIMES_FOLDER = "data-test-times";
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
    const given = readTestOptions(process.argv.slice(2), process.env);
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
  // The files start in the order of the words.
  const named = new Set(words.flatMap((word) => files.filter((file) => hasInPath(file, word))));
  return (words.length === 0 ? files : [...named])
    .filter((file) => options.alone === undefined || runsAlone(file) === options.alone)
    .filter((file) => isInLevel(file, level) && (!unit || isUnitTest(file)));
}

function hasInPath(file: string, word: string): boolean {
  return `./${file}`.includes(word) || join(ROOT, file) === word;
}

/** A unit test belongs to the product, shares a process, and neither draws random inputs nor starts a process. */
function isUnitTest(file: string): boolean {
  return IN_PRODUCT.test(file) && !needsOwnProcess(file) && !IS_COSTLY.test(readFileSync(join(ROOT, file), "utf8"));
}

async function runSelected(): Promise<boolean> {
  prepareEnvironment(process.env);
  const processes = planProcesses(selected);
  const report = new TestReport({
    processes: Object.values(processes).flat().length,
    expectedSkips: options.expectedSkips,
    print: (line) => console.log(line),
  });
  const what = `${selected.length} of ${allFiles.length} test files on Node ${process.version} with --seed=${options.seed}`;
  console.log(`Running ${what}`);
  const times: FileTimes[] = [];
  await runInLanes(processes, async (next, priority) => {
    times.push(...(await runProcess(next, priority, options, report)));
  });
  const leftOut = [
    "Left out: most tests of real clusters, the long simulations, and all that need etcd, a browser or another program.",
    "To run every file: .ci/install && npm run test:all. To run some: npm test -- WORD (see npm test -- --help).",
  ];
  return report.finish([
    ...(times.length > 1 || options.times !== undefined
      ? [`The slowest files (${saveTimes(times)} has all):`, ...timesTable(times)]
      : []),
    `Ran ${what} in ${Math.round(process.uptime())} s.`,
    ...(options.level === "sample" ? leftOut : []),
  ]);
}

/** Returns the file's path. */
function saveTimes(times: readonly FileTimes[]): string {
  const path = options.times ?? `${TIMES_FOLDER}/${options.level}.txt`;
  const flag = options.times === undefined ? "w" : "a";
  mkdirSync(dirname(resolve(ROOT, path)), { recursive: true });
  writeFileSync(resolve(ROOT, path), `${timesTable(times, times.length).join("\n")}\n`, { flag });
  return path;
}

function prepareEnvironment(env: NodeJS.ProcessEnv): void {
  env["SEED"] = options.seed;
  if (options.fuzz !== undefined) env["FUZZ_CASES"] = options.fuzz;
  if (options.rewrite === true) env["REWRITE"] = "1";
  if (options.long === true) env["LONG"] = "1";
  if (options.level === "sample") env["CLIENT_SUITE"] = "quorate";
  env["PATH"] = [join(PROGRAMS_FOLDER, "bin"), env["PATH"]].join(delimiter);
  // The tests start the same programs thousands of times. With this cache, Node compiles them only once.
  env["NODE_COMPILE_CACHE"] ??= tempFolder();
  hideExtraCas(env);
  // A member exits by a signal, and then Node saves no cache.
  if (selected.some(needsOwnProcess))
    spawnSync(process.execPath, [join(ROOT, "dist/quorate.js"), "--version"], { env });
}

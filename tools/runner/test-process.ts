/** Runs the files of one test process, passes its events to the report, and measures it. */
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { tempFolder } from "@quorate/testkit";
import { ROOT } from "../tidy/repository.ts";
import { LoadAwareTimeout } from "./load-aware-timeout.ts";
import type { TestProcess } from "./test-files.ts";
import type { Priority } from "./test-lanes.ts";
import type { TestOptions } from "./test-options.ts";
import type { TestEvent, TestReport } from "./test-report.ts";
import { divideTimes, type FileTimes } from "./test-times.ts";

/** A test process may take this long before it counts as hung, on a machine without other work. */
const TIMEOUT_MS = 360_000;
/** A process with this niceness gets a tenth of the time that a normal one gets, on a busy processor. */
const LOW_NICENESS = 10;

export async function runProcess(
  { name, files }: TestProcess,
  priority: Priority,
  options: TestOptions,
  report: TestReport,
): Promise<FileTimes[]> {
  const startMs = performance.now();
  const folder = tempFolder();
  const [entry, cpuFile] = [join(folder, "tests.mjs"), join(folder, "cpu-ms")];
  writeFileSync(entry, entryModule(files, priority, cpuFile));
  const isSlowed = priority === "low" || options.long === true || options.fuzz !== undefined;
  const timeout = new LoadAwareTimeout(TIMEOUT_MS * (isSlowed ? 10 : 1));
  const stream = run({
    files: [entry],
    signal: timeout.signal,
    ...(options.name === undefined ? {} : { testNamePatterns: [options.name] }),
  });
  const testMs = new Map(files.map((file) => [file, 0]));
  for (const outcome of ["test:pass", "test:fail"]) stream.on(outcome, (event) => addDuration(testMs, event));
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
  // A process that was killed has not saved its time.
  const cpuMs = existsSync(cpuFile) ? Number(readFileSync(cpuFile, "utf8")) : 0;
  const times = { wallMs: performance.now() - startMs, cpuMs };
  report.ended(name, times);
  return divideTimes(times, testMs);
}

/** Adds the duration of an outermost test or suite to that of its file. */
function addDuration(testMs: Map<string, number>, { file = "", nesting, details }: TestEvent): void {
  if (nesting > 0) return;
  const path = file.startsWith("file:") ? fileURLToPath(file) : file;
  for (const [source, ms] of testMs) if (join(ROOT, source) === path) testMs.set(source, ms + details.duration_ms);
}

/** Returns the text of a module that runs the test files at this priority. */
function entryModule(files: readonly string[], priority: Priority, cpuFile: string): string {
  const lines = [
    ...files.map((file) => `import ${JSON.stringify(pathToFileURL(join(ROOT, file)).href)};`),
    `import { saveCpuTimeAtExit } from ${JSON.stringify(import.meta.resolve("./test-cpu-time.ts"))};`,
    `saveCpuTimeAtExit(${JSON.stringify(cpuFile)});`,
  ];
  if (priority === "low")
    lines.push('import os from "node:os";', `os.setPriority(Math.max(os.getPriority(), ${LOW_NICENESS}));`);
  return lines.join("\n");
}

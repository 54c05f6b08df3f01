/**
 * `npm run suite -- upstream [PATTERN] [--subject BIN] [--lanes N]`: runs etcd's own end-to-end suite on this
 * server, and compares with the tests that etcd passes. Prints each failed test with its log, and a summary.
 *
 * build.sh builds the suite into node_modules/.cache/etcd-e2e, or into QUORATE_E2E_DIR. The tests of baseline.txt
 * count, except those of the v2 API. They include six tests of the JSON gateway that only Debian's build of etcd fails.
 * Each test runs in its own network namespace, and many have timeouts, so use an idle machine.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ROOT } from "../common/root.ts";
import { evaluate, readBaseline, readExplained } from "./evaluate.ts";
import { Suite } from "./suite.ts";

const BUILDER = join(ROOT, "suites/upstream/build.sh");
const BASELINE = join(ROOT, "suites/upstream/baseline.txt");
const FOLDER = process.env["QUORATE_E2E_DIR"] ?? join(ROOT, "node_modules/.cache/etcd-e2e");

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { subject: { type: "string" }, lanes: { type: "string" } },
});

/** They allow 150 ms under a load that takes all cores, so they run alone. */
const MEASURES_TIME = /^TestWatchDelay/;

async function runAll(suite: Suite, names: readonly string[]): Promise<ReadonlyMap<string, boolean>> {
  const results = new Map<string, boolean>();
  const waiting = names.filter((name) => !MEASURES_TIME.test(name));
  const runLane = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
      const hasPassed = await suite.run(name);
      results.set(name, hasPassed);
      if (!hasPassed) console.log(`FAIL ${name}  ${suite.logOf(name)}`);
    }
  };
  const lanes = suite.hasOwnNetworks ? Number(values.lanes ?? availableParallelism()) : 1;
  await Promise.all(Array.from({ length: lanes }, runLane));
  waiting.push(...names.filter((name) => MEASURES_TIME.test(name)));
  await runLane();
  return results;
}

async function main(): Promise<boolean> {
  console.log("building etcd's end-to-end suite, which takes minutes the first time ...");
  if (spawnSync(BUILDER, [FOLDER], { stdio: "inherit" }).status !== 0) return false;
  const suite = new Suite(FOLDER, values.subject ?? join(ROOT, "bin/quorate"));
  try {
    const pattern = new RegExp(positionals[0] ?? ".");
    const names = readBaseline(readFileSync(BASELINE, "utf8")).filter((name) => pattern.test(name));
    if (names.length === 0) throw new Error(`no test of ${BASELINE} matches ${pattern}`);
    const page = readFileSync(join(ROOT, "docs/reference/divergence.md"), "utf8");
    const { hasPassed, lines } = evaluate(await runAll(suite, names), readExplained(page));
    for (const line of lines) console.log(line);
    return hasPassed;
  } finally {
    suite.close();
  }
}

process.exitCode = (await main()) ? 0 : 1;

/**
 * The commands behind .ci/run, `npm run check` and `npm run durations`:
 *
 *     plan SHARE   prints a line for each job: "run" or the other share that has it, its part, and its name.
 *                  SHARE is a number, "tree" for the share of the checked-out commit, or "all".
 *     budget       fails if the longest run would exceed the budget.
 *     refresh      copies the times of the last .ci/run into the table of durations.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { formatTimes, parseTimes } from "../runner/test-times.ts";
import { ROOT } from "../tidy/repository.ts";
import { type Durations, refresh, timesOf } from "./durations.ts";
import { allJobs, type Job } from "./jobs.ts";
import { checkBudget, divide, SHARES, shareOfTree } from "./shares.ts";

const TABLE = ".ci/durations.txt";
const LAST_RUN = "data-test-times/ci.txt";

try {
  const [command, share = ""] = process.argv.slice(2);
  const [jobs, durations] = [allJobs(), read(TABLE)];
  if (command === "plan") printPlan(jobs, durations, chooseShare(share));
  else if (command === "budget") printBudget(jobs, durations);
  else if (command === "refresh") refreshTable(jobs, durations);
  else throw new Error("the commands are plan, budget and refresh");
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 2;
}

function read(path: string): Durations {
  return parseTimes(path, readFileSync(join(ROOT, path), "utf8"));
}

function chooseShare(text: string): number | "all" {
  if (text === "all") return text;
  if (text === "tree")
    return shareOfTree(execFileSync("git", ["rev-parse", "HEAD^{tree}"], { cwd: ROOT, encoding: "utf8" }).trim());
  if (/^[1-9]\d*$/.test(text) && Number(text) <= SHARES) return Number(text);
  throw new Error(`there is no share "${text}"; the shares are 1 to ${SHARES}`);
}

/** The longest jobs come first, so that none is left running alone at the end. */
function printPlan(jobs: readonly Job[], durations: Durations, chosen: number | "all"): void {
  const shares = divide(jobs, durations);
  console.log(chosen === "all" ? "# all shares" : `# the fixed part, and share ${chosen} of ${SHARES}`);
  for (const job of jobs.toSorted((a, b) => timesOf(b, durations).wallMs - timesOf(a, durations).wallMs)) {
    const share = 1 + shares.findIndex((some) => some.includes(job));
    const runs = job.isFixed || chosen === "all" || chosen === share;
    console.log(`${runs ? "run" : `--share=${share}`} ${job.part} ${job.name}`);
  }
}

function printBudget(jobs: readonly Job[], durations: Durations): void {
  const { isMet, text } = checkBudget(jobs, durations);
  console.log(text);
  process.exitCode = isMet ? 0 : 1;
}

function refreshTable(jobs: readonly Job[], durations: Durations): void {
  if (!existsSync(join(ROOT, LAST_RUN))) throw new Error(`${LAST_RUN} does not exist; run .ci/run first`);
  const refreshed = refresh(jobs, durations, read(LAST_RUN));
  const lines = formatTimes([...refreshed].map(([file, times]) => ({ file, ...times })));
  writeFileSync(join(ROOT, TABLE), `${lines.join("\n")}\n`);
  console.log(`${TABLE} has ${refreshed.size} of ${jobs.length} jobs`);
  printBudget(jobs, refreshed);
}

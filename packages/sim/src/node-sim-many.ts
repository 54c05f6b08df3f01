/** `npm run sim -- --seeds N`: many runs in several processes; failing seeds, progress, totals, and the ledger. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname } from "node:path";
import process from "node:process";
import { messageOf } from "@quorate/base";
import { Campaign } from "./campaign/campaign.ts";
import { addToLedger, EMPTY_LEDGER } from "./campaign/ledger.ts";
import type { Failure } from "./campaign/run-seed.ts";
import { describeTotals, grouped } from "./campaign/totals.ts";
import { describeRule } from "./check/rules.ts";
import type { CommandDeps } from "./command-deps.ts";
import type { ManyCommand } from "./node-cli-options.ts";
import { drawnSeed } from "./node-drawn-seed.ts";
import type { FailureFiles } from "./node-failure-files.ts";
import { JobPool, type PoolEvents } from "./node-job-pool.ts";
import { hintArgument } from "./node-sim-one.ts";

const PROGRESS_MS = 3_000;

/** @returns the exit code: 1 if a seed failed. */
export async function runMany(command: ManyCommand, deps: CommandDeps): Promise<number> {
  const { seeds, stopAtFirst, hint, out, isQuiet } = command;
  const from = command.from ?? drawnSeed();
  const jobs = Math.min(command.jobs ?? availableParallelism(), seeds);
  const shrinks = command.shrinks && !isQuiet;
  const campaign = new Campaign({ from, seeds, stopAtFirst, shrinks });
  const events = isQuiet ? jsonLines(deps) : plainLines(command, deps);
  const pool = new JobPool({ campaign, jobMain: deps.jobMain, jobs, hint, out }, events);
  const watch = supervise(command, campaign, pool, deps);
  if (!isQuiet) deps.print(`${seeds === Infinity ? "seeds" : `${grouped(seeds)} seeds`} from ${from}, ${jobs} jobs\n`);
  await pool.run();
  watch.end();
  finish(command, campaign, pool, deps);
  return campaign.failures.length === 0 ? 0 : 1;
}

/** Prints progress on stderr, and handles the time limit and Ctrl-C. */
function supervise(command: ManyCommand, campaign: Campaign, pool: JobPool, deps: CommandDeps): { end: () => void } {
  const begun = performance.now();
  const progress = setInterval(() => {
    if (command.isQuiet) return;
    const of = command.seeds === Infinity ? "" : ` of ${grouped(command.seeds)}`;
    const took = ((performance.now() - begun) / 1000).toFixed(0);
    const failed = campaign.failures.length;
    deps.printError(
      `${grouped(campaign.totals.seeds)}${of} seeds, ${failed} failed, ${took} s, ${speed(campaign, pool)}\n`,
    );
  }, PROGRESS_MS);
  const limit = command.minutes === Infinity ? undefined : setTimeout(() => campaign.stop(), command.minutes * 60_000);
  const interrupted = (): void => {
    deps.printError("interrupted: these are the totals so far\n");
    pool.abort();
  };
  process.once("SIGINT", interrupted);
  return {
    end: () => {
      clearInterval(progress);
      clearTimeout(limit);
      process.off("SIGINT", interrupted);
    },
  };
}

function speed({ totals }: Campaign, { cpuMs }: JobPool): string {
  return `${cpuMs === 0 ? 0 : Math.round(totals.simulatedMs / cpuMs)} simulated seconds a core-second`;
}

function finish(command: ManyCommand, campaign: Campaign, pool: JobPool, deps: CommandDeps): void {
  const { failures, totals, twice } = campaign;
  if (command.isJson) deps.print(`${JSON.stringify({ summary: true, failed: failures.length, ...totals })}\n`);
  if (!command.isQuiet) {
    deps.print(`${describeTotals(totals)}\n`);
    deps.print(`${speed(campaign, pool)}; ${grouped(twice)} seeds ran twice with one hash\n`);
    deps.print(failures.length === 0 ? "all promises kept\n" : `${failures.length} seeds failed\n`);
  }
  if (command.ledger && totals.seeds > 0) writeLedger(campaign, deps);
}

function writeLedger({ totals }: Campaign, { ledgerPage, printError }: CommandDeps): void {
  try {
    const date = new Date().toISOString().slice(0, 10);
    const page = existsSync(ledgerPage) ? readFileSync(ledgerPage, "utf8") : EMPTY_LEDGER;
    mkdirSync(dirname(ledgerPage), { recursive: true });
    writeFileSync(ledgerPage, addToLedger(page, { date, version: versionAt(dirname(ledgerPage)), totals }));
  } catch (error) {
    printError(`the ledger was not written: ${messageOf(error)}\n`);
  }
}

/** The commit; a plus where files were changed since. Without a repository, nothing that could be told apart. */
function versionAt(folder: string): string {
  const git = (...args: string[]): string =>
    execFileSync("git", args, { cwd: folder, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
  try {
    const isChanged = git("status", "--porcelain", "--untracked-files=no", "--", ":/packages") !== "";
    return `${git("rev-parse", "--short", "HEAD")}${isChanged ? "+" : ""}`;
  } catch {
    return "unknown";
  }
}

function jsonLines({ print }: CommandDeps): PoolEvents {
  return {
    onFailure: (failure) => print(`${JSON.stringify(failure)}\n`),
    onShrunk: () => {},
    onNotShrunk: () => {},
  };
}

function plainLines({ hint }: ManyCommand, { print }: CommandDeps): PoolEvents {
  const again = ({ seed }: Failure): string => `npm run sim -- --seed ${seed}${hintArgument(hint)}`;
  return {
    onFailure: (failure) =>
      print(`seed ${failure.seed}: ${describeRule(failure.rule)}: ${failure.sentence}\n  ${again(failure)}\n`),
    onShrunk: ({ seed }, files: FailureFiles) => {
      print(`seed ${seed}: ${files.faultsBefore} faults became ${files.faults} in ${files.runs} runs\n`);
      print(`  page ${files.page}\n  plan ${files.plan}\n`);
    },
    onNotShrunk: ({ seed }, why) => print(`seed ${seed}: did not shrink: ${why}\n`),
  };
}

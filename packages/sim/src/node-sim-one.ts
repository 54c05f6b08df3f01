/** `npm run sim -- --seed N`: runs one plan, and prints its events and its verdict. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { messageOf } from "@quorate/base";
import { type Attempt, attempt } from "./campaign/run-plan.ts";
import { failureOf } from "./campaign/run-seed.ts";
import { faultCount, grouped } from "./campaign/totals.ts";
import { describeRule } from "./check/rules.ts";
import type { CommandDeps } from "./command-deps.ts";
import { type OneCommand, UNNAMED, UsageError } from "./node-cli-options.ts";
import { keepFailure } from "./node-failure-files.ts";
import { sealed } from "./node-sealed-world.ts";
import { describePlan } from "./plan/describe-plan.ts";
import { drawPlan } from "./plan/draw-plan.ts";
import type { Plan } from "./plan/plan.ts";
import { parsePlan } from "./plan/plan-json.ts";
import { writePage } from "./report/node-write-page.ts";
import { TRACE_HEADER, traceLine } from "./trace/columns.ts";
import { TraceRecorder } from "./trace/recorder.ts";
import { tee } from "./trace/tee.ts";
import { silentTraceSink, type TraceSink } from "./trace/trace-event.ts";
import { TraceHash } from "./trace/trace-hash.ts";

/** Lines are printed in batches: a run has some hundred thousand. */
const LINES_PER_WRITE = 1000;

/**
 * Runs and prints.
 * @returns the exit code: 1 for a violation.
 */
export function runOne(command: OneCommand, deps: CommandDeps): number {
  const plan = planOf(command);
  const page = pageOf(command, plan);
  // The page replaces the event lines.
  const printsEvents = !command.isQuiet && page === undefined;
  if (!command.isQuiet) deps.print(`${describePlan(plan).join("\n")}\n`);
  if (printsEvents) deps.print(`\n${TRACE_HEADER}\n`);
  const [lines, raftLines]: [string[], string[]] = [[], []];
  const printer: TraceSink = { active: printsEvents, emit: (event) => void lines.push(traceLine(event)) };
  const recorder = page === undefined ? undefined : new TraceRecorder();
  const hash = command.printsHash ? new TraceHash() : undefined;
  const trace = tee([printer, recorder ?? silentTraceSink, hash ?? silentTraceSink]);
  const onRaftTrace = (event: object): void =>
    void raftLines.push(JSON.stringify({ tag: "trace", event }, withoutBigints));
  const options = command.ndjson === undefined ? { trace } : { trace, onRaftTrace };
  const run = sealed(() => attempt(() => deps.runPlan(plan, options)));
  // Nothing can be printed during the sealed run.
  for (let i = 0; i < lines.length; i += LINES_PER_WRITE) deps.print(textOf(lines.slice(i, i + LINES_PER_WRITE)));
  if (command.ndjson !== undefined) write(command.ndjson, textOf(raftLines));
  if (page !== undefined && recorder !== undefined)
    writePage({ file: page, plan, run, recorder, replay: replayOf(command) });
  if (!command.isQuiet) deps.print("\n");
  deps.print(`${verdict(plan, run).join("\n")}\n`);
  if (hash !== undefined) deps.print(`trace hash ${hash.digest()}\n`);
  if (page !== undefined) deps.print(`page ${page}\n`);
  if (run.violations.length === 0) return 0;
  keep(command, plan, run, deps);
  return 1;
}

/** The path of this run's page, if any. It is absolute, because npm changes the working directory. */
function pageOf({ html, out }: OneCommand, { seed }: Plan): string | undefined {
  return html === undefined ? undefined : resolve(html === UNNAMED ? join(out, `run-${seed}.html`) : html);
}

function planOf({ source, hint }: OneCommand): Plan {
  if (source.kind === "seed") return drawPlan(source.seed, hint);
  try {
    return parsePlan(readFileSync(source.file, "utf8"));
  } catch (error) {
    throw new UsageError(`--plan ${source.file}: ${messageOf(error)}`);
  }
}

/** The command that runs this again, for the page and for people. */
function replayOf({ source, hint }: OneCommand): string {
  if (source.kind === "plan") return `npm run sim -- --plan ${source.file}`;
  return `npm run sim -- --seed ${source.seed}${hintArgument(hint)}`;
}

export function hintArgument(hint: object): string {
  return Object.keys(hint).length === 0 ? "" : ` --hint '${JSON.stringify(hint)}'`;
}

function verdict(plan: Plan, { violations, result }: Attempt): string[] {
  const counts = result?.counts;
  const did =
    counts === undefined
      ? []
      : [
          `${(counts.simulatedMs / 1000).toFixed(1)} s simulated, ${grouped(counts.events)} events, ` +
            `${grouped(counts.operations)} operations (${grouped(counts.answered)} answered, ` +
            `${grouped(counts.unknown)} unknown), ${grouped(counts.watchEvents)} watch events, ` +
            `${grouped(counts.messages)} messages, ${grouped(faultCount(counts))} faults, ` +
            `${grouped(counts.leaderChanges)} leader changes, ${grouped(counts.snapshotsInstalled)} snapshots installed`,
        ];
  if (violations.length === 0) return [`seed ${plan.seed}: all promises kept`, ...did];
  const broken = violations.map(({ rule, sentence, at }) => {
    const when = at === undefined ? "" : ` at ${(at.ms / 1000).toFixed(3)} s`;
    return `seed ${plan.seed}: ${describeRule(rule)}${when}: ${sentence}`;
  });
  return [...broken, ...did];
}

function keep(command: OneCommand, plan: Plan, { violations }: Attempt, deps: CommandDeps): void {
  const [first] = violations;
  // A plan file is already shrunk, and --quiet prints only the verdict.
  if (first === undefined || command.isQuiet || command.source.kind === "plan") return;
  const { out, shrinks } = command;
  if (shrinks) deps.printError("looking for a smaller plan that fails in the same way\n");
  const files = keepFailure({ plan, failure: failureOf(plan.seed, first), out, shrinks, runPlan: deps.runPlan });
  deps.print(`${files.faultsBefore} faults before, ${files.faults} left after ${files.runs} runs of smaller plans\n`);
  deps.print(`page ${files.page}\nplan ${files.plan}\n`);
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** JSON numbers cannot hold 64 bits portably. */
function withoutBigints(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? String(value) : value;
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}

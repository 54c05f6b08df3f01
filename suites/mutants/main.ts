/**
 * `npm run suite -- mutants`: enables each mutant in turn, and runs seeds until one fails. Prints that seed, the number of
 * seeds and the time. Fails if a mutant survives.
 */

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { messageOf } from "@quorate/base";
import type { Mutant } from "@quorate/sim";
import { describeRule, MUTANTS, type MutantResult, processOutput, runMutant } from "@quorate/sim";
import { tempFolder } from "@quorate/testkit";

const HELP = `npm run suite -- mutants                        runs all mutants
npm run suite -- mutants wal-cut-unsynced       runs the named ones
npm run suite -- mutants --arena=raft --jobs=2  runs those of one arena, in two processes
npm run suite -- mutants --seeds=200 --from=1   runs other seeds; --patience=60 is the timeout per mutant in seconds
npm run suite -- mutants --list                 lists the mutants

Exit code: 0 if all were found, 1 if one survived, 2 for a usage error.`;

// Each mutant has a process of its own, which would otherwise take seconds to strip the types.
process.env["NODE_COMPILE_CACHE"] ??= tempFolder();

const output = processOutput();
const print = (line: string): void => output.print(`${line}\n`);
const { values, positionals } = readArguments();

const NAME_COLUMNS = Math.max(...MUTANTS.map(({ name }) => name.length));
const chosen = choose();

if (values.help) print(HELP);
else if (values.list) {
  for (const { name, arena = "cluster", bug, expects } of chosen)
    print(
      `${name.padEnd(NAME_COLUMNS)}  ${arena.padEnd(9)}  ${bug}\n${" ".repeat(NAME_COLUMNS + 13)}expects ${expects}`,
    );
} else {
  process.exitCode = (await runAll()) ? 0 : 1;
}

function readArguments() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        arena: { type: "string" },
        jobs: { type: "string", default: `${availableParallelism()}` },
        seeds: { type: "string", default: "2000" },
        from: { type: "string" },
        /** Seconds for one mutant. */
        patience: { type: "string", default: "3600" },
        list: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    });
  } catch (error) {
    // The rest of Node's message is about file names that begin with a dash.
    return refuse(messageOf(error).split(". ", 1)[0] ?? "");
  }
}

function choose(): readonly Mutant[] {
  for (const name of positionals)
    if (!MUTANTS.some((mutant) => mutant.name === name)) refuse(`there is no mutant ${name}; --list names them`);
  return MUTANTS.filter(
    ({ name, arena = "cluster" }) =>
      (positionals.length === 0 || positionals.includes(name)) &&
      (values.arena === undefined || values.arena === arena),
  );
}

/** Runs `--jobs` mutants at a time, each in its own process. Returns whether all were found. */
async function runAll(): Promise<boolean> {
  const from = values.from === undefined ? undefined : wholeNumber("from", values.from);
  const options = {
    seeds: wholeNumber("seeds", values.seeds),
    timeoutSeconds: wholeNumber("patience", values.patience),
  };
  const waiting = [...chosen];
  let found = 0;
  const work = async (): Promise<void> => {
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      const result = await runMutant(mutant, { ...options, from: from ?? mutant.firstSeed ?? 1 });
      if (result.verdict.kind === "found") found++;
      print(describe(mutant, result));
    }
  };
  await Promise.all(Array.from({ length: wholeNumber("jobs", values.jobs) }, work));
  print(`${found} of ${chosen.length} mutants found`);
  return found === chosen.length;
}

function describe({ name, expects }: Mutant, { verdict, seconds }: MutantResult): string {
  const head = `${verdict.kind.padEnd(8)}  ${name.padEnd(NAME_COLUMNS)}  ${seconds.toFixed(1).padStart(7)} s`;
  switch (verdict.kind) {
    case "found": {
      const { seed, rule, sentence } = verdict.finding;
      const violation = `${describeRule(rule)}: ${firstLine(sentence)}`;
      return `${head}  seed ${`${seed}`.padEnd(6)} ${`${verdict.seeds}`.padStart(4)} seeds  ${violation}`;
    }
    case "survived":
      return `${head}  all ${verdict.seeds} seeds; expected: ${expects}`;
    default:
      return `${head}  ${verdict.problem}`;
  }
}

function firstLine(text: string): string {
  return text.split("\n", 1)[0] ?? "";
}

function wholeNumber(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) refuse(`--${name} is a whole number above 0, not ${text}`);
  return value;
}

function refuse(sentence: string): never {
  output.printError(`mutants: ${sentence}\n`);
  process.exit(2);
}

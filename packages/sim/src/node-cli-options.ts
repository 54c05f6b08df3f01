/** The command line of `npm run sim`: parsed strictly, so that a misspelt option never runs something else. */
import { parseArgs } from "node:util";
import { CodedError, hasCode, messageOf } from "@quorate/base";
import { drawnSeed } from "./node-drawn-seed.ts";
import type { PlanHint } from "./plan/plan-hint.ts";
import { parseHint } from "./plan/plan-json.ts";

export const USAGE = `npm run sim -- --seed N [options]      replays the run of one seed
npm run sim -- --plan FILE [options]   runs a plan from its JSON
npm run sim -- --seeds N [options]     runs many seeds and prints those that fail
npm run sim -- --regressions           reruns the recorded failures

one run
  --quiet          the verdict alone, without a line for each event
  --html [FILE]    draws the run as a page and prints its path, without a line for each event;
                   data-sim/run-N.html without a name, and a drawn seed without --seed
  --ndjson FILE    writes the trace events of raft, a line each
  --hash           prints the hash of the trace

many runs
  --from S         the first seed; default: random, and printed
  --minutes M      starts no seed after M minutes; without --seeds, runs until then
  --jobs J         the number of processes; default: one per core
  --stop-at-first  starts no seed after the first failure
  --quiet          a line of JSON for each seed that fails, and nothing else
  --json           the same, and a last line with the totals
  --ledger         adds the totals to data-sim/ledger.md

both
  --hint JSON      what the drawn plans must have: {"favour":["crash"],"voters":3}
  --limits         every drawn plan has rate limits and a quota; default: a fifth of the plans
  --replicas       every drawn plan has read replicas; default: a quarter of those with slow links
  --slow           every drawn plan has slow links; default: half of the plans without another option
  --out DIR        the folder for a failure's page and plan; default: data-sim
  --no-shrink      does not shrink a failing plan
`;

/** An invalid command line. */
export class UsageError extends CodedError<{ readonly code: "USAGE" }> {
  constructor(message: string) {
    super(message, { code: "USAGE" });
  }
}

export type OneCommand = {
  readonly kind: "one";
  /** A seed to draw from, or a file with a plan. */
  readonly source: { readonly kind: "seed"; readonly seed: number } | { readonly kind: "plan"; readonly file: string };
  readonly hint: PlanHint;
  readonly isQuiet: boolean;
  /** The file for the timeline page, if any. UNNAMED: a file below `out`, named after the seed. */
  readonly html: string | undefined;
  readonly ndjson: string | undefined;
  readonly printsHash: boolean;
  readonly shrinks: boolean;
  readonly out: string;
};

export type ManyCommand = {
  readonly kind: "many";
  /** Infinity: until `minutes` have passed. */
  readonly seeds: number;
  /** Undefined: drawn. */
  readonly from: number | undefined;
  /** Infinity: no limit. */
  readonly minutes: number;
  /** Undefined: the machine's cores. */
  readonly jobs: number | undefined;
  readonly stopAtFirst: boolean;
  readonly isQuiet: boolean;
  readonly isJson: boolean;
  readonly ledger: boolean;
  readonly hint: PlanHint;
  readonly shrinks: boolean;
  readonly out: string;
};

export type Command = OneCommand | ManyCommand | { readonly kind: "help" | "regressions" };

const MAX_JOBS = 256;
/** The value of `--html` without a file. */
export const UNNAMED = "";
const FOR_ONE = ["seed", "plan", "html", "ndjson", "hash"] as const;
const FOR_MANY = ["seeds", "from", "minutes", "jobs", "stop-at-first", "json", "ledger"] as const;

/** @throws UsageError */
export function parseCommand(argv: readonly string[]): Command {
  const values = read(argv);
  if (values.help === true) return { kind: "help" };
  if (values.regressions === true) return aloneRegressions(values);
  const one = FOR_ONE.find((name) => values[name] !== undefined);
  const many = FOR_MANY.find((name) => values[name] !== undefined);
  if (one !== undefined && many !== undefined) throw new UsageError(`--${one} is for one run, --${many} for many`);
  const both = {
    hint: {
      ...hintOf(values.hint),
      ...(values.limits === true && { limits: true }),
      ...(values.slow === true && { slow: true }),
      ...(values.replicas === true && { replicas: true }),
    },
    isQuiet: values.quiet === true,
    shrinks: values["no-shrink"] !== true,
    out: values.out ?? "data-sim",
  };
  return many === undefined ? parseOne(values, both) : parseMany(values, both);
}

function aloneRegressions(values: Values): Command {
  const other = Object.keys(values).find((name) => name !== "regressions");
  if (other !== undefined) throw new UsageError(`--regressions stands alone, without --${other}`);
  return { kind: "regressions" };
}

type Values = ReturnType<typeof read>;
type Both = Pick<OneCommand, "hint" | "isQuiet" | "shrinks" | "out">;

function parseOne(values: Values, both: Both): OneCommand {
  if (values.plan !== undefined && values.seed !== undefined)
    throw new UsageError("--seed and --plan name two different runs");
  const drawing = (["hint", "limits", "replicas", "slow"] as const).find((name) => values[name] !== undefined);
  if (values.plan !== undefined && drawing !== undefined)
    throw new UsageError(`--${drawing} is for drawn plans, not for --plan`);
  const source: OneCommand["source"] =
    values.plan === undefined
      ? {
          kind: "seed",
          seed: wholeOf("seed", values.seed, 0) ?? (values.html === undefined ? missingSeed() : drawnSeed()),
        }
      : { kind: "plan", file: values.plan };
  return {
    ...both,
    kind: "one",
    source,
    html: values.html,
    ndjson: values.ndjson,
    printsHash: values.hash === true,
  };
}

function missingSeed(): never {
  throw new UsageError("want --seed N, --plan FILE or --seeds N; --help says more");
}

function parseMany(values: Values, both: Both): ManyCommand {
  const seeds = wholeOf("seeds", values.seeds, 1);
  const minutes = minutesOf(values.minutes);
  if (seeds === undefined && minutes === undefined) throw new UsageError("want --seeds N or --minutes M for many runs");
  const jobs = wholeOf("jobs", values.jobs, 1);
  if (jobs !== undefined && jobs > MAX_JOBS) throw new UsageError(`--jobs takes no more than ${MAX_JOBS}`);
  const isJson = values.json === true;
  return {
    ...both,
    kind: "many",
    seeds: seeds ?? Infinity,
    from: wholeOf("from", values.from, 0),
    minutes: minutes ?? Infinity,
    jobs,
    stopAtFirst: values["stop-at-first"] === true,
    isQuiet: both.isQuiet || isJson,
    isJson,
    ledger: values.ledger === true,
  };
}

// The result's type follows from the options, field by field.
function read(argv: readonly string[]): {
  readonly [name in (typeof TEXTS)[number]]?: string;
} & { readonly [name in (typeof FLAGS)[number]]?: boolean } {
  const texts = TEXTS.map((name) => [name, { type: "string" }] as const);
  const flags = FLAGS.map((name) => [name, { type: "boolean" }] as const);
  try {
    return parseArgs({ args: withUnnamedPage(argv), options: Object.fromEntries([...texts, ...flags]), strict: true })
      .values;
  } catch (error) {
    if (!hasCode(error, "ERR_PARSE_ARGS_UNKNOWN_OPTION")) throw new UsageError(sentence(messageOf(error)));
    throw new UsageError(`${/'(-[^ ']*)/.exec(error.message)?.[1] ?? "that"} is no option; --help says more`);
  }
}

/** Node's parser has no optional values, so this gives a bare `--html` an empty one. */
function withUnnamedPage(argv: readonly string[]): string[] {
  return argv.map((word, i) =>
    word === "--html" && (argv[i + 1] ?? "-").startsWith("-") ? `--html=${UNNAMED}` : word,
  );
}

const TEXTS = ["seed", "plan", "html", "ndjson", "seeds", "from", "minutes", "jobs", "hint", "out"] as const;
const FLAGS = [
  "quiet",
  "hash",
  "stop-at-first",
  "json",
  "ledger",
  "limits",
  "replicas",
  "slow",
  "no-shrink",
  "regressions",
  "help",
] as const;

/** The first sentence of Node's error message. */
function sentence(message: string): string {
  return message.split(/\.\s|\n/)[0] ?? message;
}

function wholeOf(name: string, text: string | undefined, least: number): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value) || value < least)
    throw new UsageError(`--${name} takes a whole number from ${least} on, not ${JSON.stringify(text)}`);
  return value;
}

function minutesOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (!/^\d+(\.\d+)?$/.test(text) || !(value > 0))
    throw new UsageError(`--minutes takes a number above 0, not ${JSON.stringify(text)}`);
  return value;
}

function hintOf(text: string | undefined): PlanHint {
  if (text === undefined) return {};
  try {
    return parseHint(text);
  } catch (error) {
    throw new UsageError(`--hint: ${messageOf(error)}`);
  }
}

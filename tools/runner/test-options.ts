/** Reads the command line of `npm test`. */
import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import type { Level } from "./test-levels.ts";

export const USAGE = `npm test                       a sample that needs only Node
npm run test:all               every test file; .ci/install installs the programs that they need
npm run test:unit              only the tests that use no I/O, processes or random input
npm test -- raft wal           every file whose path contains one of the words
npm test -- --name=restart     every test whose name matches the pattern
npm test -- --rest             the files that the sample leaves out
npm test -- --alone            the files that run with nothing beside them; --no-alone leaves them out
npm test -- --long             every file, with more rounds of kills, restarts and simulated runs
npm test -- --list             prints the selected files instead of running them
npm test -- --seed=7           the seed of every random test; the default is SEED, or 1
npm test -- --seed=random      draws a new seed, and prints it
npm test -- --fuzz=100000      fuzz tests try that many inputs each, and measure time
npm test -- --expect-skips=F   fails on a skip whose reason contains no line of that file
npm test -- --times=F          appends the time of each test file to that file
npm test -- --rewrite          rewrites data-driven files with the actual output`;

const WHOLE_NUMBER = /^\d{1,15}$/;

type Switch = "all" | "rest" | "unit" | "long" | "list" | "rewrite" | "help";

export type TestOptions = Readonly<Partial<Record<Switch, boolean> & Record<"fuzz" | "times", string>>> & {
  readonly seed: string;
  /** True selects only the files that run alone, and false only the others. */
  readonly alone: boolean | undefined;
  readonly name: RegExp | undefined;
  readonly expectedSkips: readonly string[] | undefined;
  readonly words: readonly string[];
  readonly level: Level;
};

/** @throws Error for an unknown option or a bad value. */
export function readTestOptions(args: string[], env: NodeJS.ProcessEnv): TestOptions {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;
  const { values, positionals: words } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      name: text,
      seed: text,
      fuzz: text,
      times: text,
      all: flag,
      rest: flag,
      alone: flag,
      "no-alone": flag,
      unit: flag,
      long: flag,
      list: flag,
      help: flag,
      rewrite: flag,
      "expect-skips": { ...text, multiple: true },
    },
  });
  if (!WHOLE_NUMBER.test(values.fuzz ?? "0")) throw new Error(`--fuzz needs a whole number, not "${values.fuzz}"`);
  const seed = values.seed === undefined ? readSeed("SEED", env["SEED"] || "1") : readSeed("--seed", values.seed);
  const alone = values["no-alone"] === true ? false : values.alone;
  const selectors = [words[0], values.name, values.all, values.alone, values.unit, values.long];
  const level = selectors.some((selector) => selector !== undefined) ? "all" : "sample";
  const name = values.name === undefined ? undefined : new RegExp(values.name);
  const expectedSkips = values["expect-skips"]?.flatMap(
    (file) => readFileSync(file, "utf8").match(/^[^#\s].*/gm) ?? [],
  );
  return { ...values, seed, alone, name, expectedSkips, words, level: values.rest === true ? "rest" : level };
}

function readSeed(source: string, text: string): string {
  if (text === "random") return `${randomInt(1_000_000_000)}`;
  if (WHOLE_NUMBER.test(text)) return text;
  throw new Error(`${source} needs a whole number or "random", not "${text}"`);
}

/** The command line of `npm run bench:etcd`. docs/benchmarks.md explains the flags. */
import { parseArgs } from "node:util";
import { GROUPS, ROWS, type RowName, rowsNamed } from "./rows.ts";
import { FULL, QUICK, type Scale } from "./scale.ts";
import { PlainError } from "./systems.ts";

export type Options = {
  readonly rows: ReadonlySet<RowName>;
  readonly scale: Scale;
  readonly write: boolean;
  readonly list: boolean;
  readonly html: string | undefined;
};

const TEXT = { type: "string" } as const;
const SWITCH = { type: "boolean", default: false } as const;
const NUMBERS = {
  rounds: TEXT,
  "warm-up": TEXT,
  seconds: TEXT,
  "load-seconds": TEXT,
  "quiet-seconds": TEXT,
  keys: TEXT,
  objects: TEXT,
  gb: TEXT,
};
const OTHERS = { rows: TEXT, html: TEXT, quick: SWITCH, write: SWITCH, list: SWITCH };

/** @throws PlainError */
export function parseOptions(args: string[]): Options {
  const { values } = parseArgs({ args, options: { ...NUMBERS, ...OTHERS } });
  const number = (flag: keyof typeof NUMBERS, least: number, kind = "number"): number | undefined => {
    if (values[flag] === undefined) return undefined;
    const value = Number(values[flag]);
    const isValid = kind === "number" ? Number.isFinite(value) : Number.isSafeInteger(value);
    if (!isValid || value < least) throw new PlainError(`--${flag} takes a ${kind} of at least ${least}`);
    return value;
  };
  const defaults = values.quick ? QUICK : FULL;
  const keys = number("keys", 1, "whole number");
  const scale: Scale = {
    ...defaults,
    ...(keys === undefined ? {} : { startKeys: keys, largeKeys: keys, scaleKeys: keys }),
    rounds: number("rounds", 1, "whole number") ?? defaults.rounds,
    warmUpSeconds: number("warm-up", 0) ?? defaults.warmUpSeconds,
    seconds: number("seconds", 0.1) ?? defaults.seconds,
    everydayWarmUpSeconds: number("warm-up", 0) ?? defaults.everydayWarmUpSeconds,
    loadSeconds: number("load-seconds", 1) ?? defaults.loadSeconds,
    quietSeconds: number("quiet-seconds", 1) ?? defaults.quietSeconds,
    steadyObjects: number("objects", 1, "whole number") ?? defaults.steadyObjects,
    scaleGb: number("gb", 0.001) ?? defaults.scaleGb,
  };
  return { rows: parseRows(values.rows), scale, write: values.write, list: values.list, html: values.html };
}

function parseRows(list: string | undefined): Set<RowName> {
  const namesOf = (items: readonly { name: string }[]): string[] => items.map(({ name }) => name);
  const names = list?.split(",") ?? namesOf(GROUPS.filter(({ isOptional }) => !isOptional));
  const unknown = names.find((name) => rowsNamed(name).length === 0);
  if (unknown === undefined) return new Set(names.flatMap(rowsNamed));
  throw new PlainError(`no row ${unknown}\ngroups: ${namesOf(GROUPS).join(", ")}\nrows: ${namesOf(ROWS).join(", ")}`);
}

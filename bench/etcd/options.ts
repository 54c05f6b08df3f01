/** The command line of `npm run bench -- etcd`. bench/README.md and `--list` explain the flags. */
import { parseArgs } from "node:util";
import { GROUPS, ROWS, type RowName, rowsNamed } from "./rows.ts";
import { FULL, QUICK, type Scale } from "./scale.ts";
import { PlainError } from "./systems.ts";

const ETCD_CHOICES = ["3.7", "recorded", "both"] as const;
/** Says where etcd 3.5 is measured beside 3.7: nowhere, where the results have it as the baseline, or everywhere. */
export type EtcdChoice = (typeof ETCD_CHOICES)[number];

export type Options = {
  readonly rows: ReadonlySet<RowName>;
  readonly scale: Scale;
  readonly etcd: EtcdChoice;
  /** This is the path of a further program, which is measured in the same rounds. */
  readonly also: string | undefined;
  readonly write: boolean;
  readonly list: boolean;
};

const TEXT = { type: "string" } as const;
const SWITCH = { type: "boolean", default: false } as const;
const NUMBERS = {
  rounds: TEXT,
  "warm-up": TEXT,
  seconds: TEXT,
  "load-seconds": TEXT,
  "quiet-seconds": TEXT,
  "rest-seconds": TEXT,
  "settle-seconds": TEXT,
  "deployed-seconds": TEXT,
  keys: TEXT,
  objects: TEXT,
  gb: TEXT,
  minutes: TEXT,
};
const OTHERS = { rows: TEXT, etcd: TEXT, also: TEXT, quick: SWITCH, write: SWITCH, list: SWITCH };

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
  const gb = number("gb", 0.001);
  const scale: Scale = {
    ...defaults,
    ...(keys === undefined ? {} : { startKeys: keys, largeKeys: keys, scaleKeys: keys }),
    ...(gb === undefined ? {} : { scaleGb: gb, compactedGb: gb, enduranceGb: gb }),
    rounds: number("rounds", 1, "whole number") ?? defaults.rounds,
    warmUpSeconds: number("warm-up", 0) ?? defaults.warmUpSeconds,
    seconds: number("seconds", 0.1) ?? defaults.seconds,
    everydayWarmUpSeconds: number("warm-up", 0) ?? defaults.everydayWarmUpSeconds,
    loadSeconds: number("load-seconds", 1) ?? defaults.loadSeconds,
    quietSeconds: number("quiet-seconds", 1) ?? defaults.quietSeconds,
    restSeconds: number("rest-seconds", 1) ?? defaults.restSeconds,
    settleSeconds: number("settle-seconds", 1) ?? defaults.settleSeconds,
    steadyObjects: number("objects", 1, "whole number") ?? defaults.steadyObjects,
    deployedWarmUpSeconds: number("warm-up", 0) ?? defaults.deployedWarmUpSeconds,
    deployedSeconds: number("deployed-seconds", 5) ?? defaults.deployedSeconds,
    minutes: number("minutes", 0.1) ?? defaults.minutes,
  };
  if (scale.settleSeconds < scale.restSeconds)
    throw new PlainError(`--settle-seconds takes a number of at least ${scale.restSeconds}, which is --rest-seconds`);
  const { also, write, list } = values;
  return { rows: parseRows(values.rows), scale, etcd: parseEtcd(values.etcd), also, write, list };
}

function parseEtcd(text = "recorded"): EtcdChoice {
  const choice = ETCD_CHOICES.find((one) => one === text);
  if (choice === undefined) throw new PlainError(`--etcd takes one of ${ETCD_CHOICES.join(", ")}`);
  return choice;
}

function parseRows(list: string | undefined): Set<RowName> {
  const namesOf = (items: readonly { name: string }[]): string[] => items.map(({ name }) => name);
  const names = list?.split(",") ?? namesOf(GROUPS.filter(({ isOptional }) => !isOptional));
  const unknown = names.find((name) => rowsNamed(name).length === 0);
  if (unknown === undefined) return new Set(names.flatMap(rowsNamed));
  throw new PlainError(
    `no row ${unknown}\ngroups: release, ${namesOf(GROUPS).join(", ")}\nrows: ${namesOf(ROWS).join(", ")}`,
  );
}

/** Converts a parsed limits file into rules (docs/guides/limits.md#rules). Each function throws a `RuleError`. */
import { type LimitRule, newRate, parseNetwork, type Quota, type Rate } from "@quorate/api";
import { parseGoDuration, quote } from "@quorate/flags";
import type { FileNode } from "../config/file/tree.ts";
import { prefixOf, userOf } from "./conditions.ts";
import { parseNumber, parseSize } from "./quantities.ts";
import { type RuleFormat, type RuleNote, type RuleSet, type RuleSource, warningAt } from "./rule-set.ts";
import {
  choiceOf,
  fieldsOf,
  isNull,
  itemsOf,
  RuleError,
  rootFieldsOf,
  textOf,
  valuesOf,
  wordsOf,
} from "./rule-tree.ts";

export type LimitsConfig = RuleSource<LimitRule>;

const MODES = ["enforce", "report"] as const;
const CONDITIONS = ["user", "address", "only"] as const;
const RATES = ["calls-per-second", "bytes-per-second"] as const;
const RATE_OPTIONS = ["per", "burst", "max-queued-calls", "max-queued-bytes"] as const;
const QUOTAS = ["max-keys", "max-bytes"] as const;
const AMOUNTS = [...RATES, ...RATE_OPTIONS, ...QUOTAS].filter((key) => key !== "per");
const RULE_KEYS = ["name", "mode", "prefix", ...CONDITIONS, ...RATES, ...RATE_OPTIONS, ...QUOTAS] as const;

type Key = (typeof RULE_KEYS)[number];
type Fields = Partial<Record<Key, FileNode>>;

/** The number of rules is limited because every request is matched against all of them. */
const MAX_RULES = 1_000;
/** The shortest `burst`. With a shorter one, timers would be too coarse to let calls through at the full rate. */
const MIN_BURST_MS = 10;
/** Rule names are restricted because they appear in metric labels and error messages. */
const NAME = /^[\w.:/-]{1,63}$/;
/** A lower rate is rejected like 0, because a call would wait for weeks. */
const MIN_RATE = 1e-6;

export const LIMITS_FORMAT: RuleFormat<LimitRule> = {
  title: "the limits",
  read: readLimits,
  mayWeaken: (before, after) => before.some((rule) => isLifted(rule, after)),
  describe: (rules) => {
    const enforced = rules.filter(({ isEnforced }) => isEnforced).length;
    return { enforced, reporting: rules.length - enforced };
  },
};

export function readLimits(root: FileNode | undefined): RuleSet<LimitRule> {
  const { mode, rules } = rootFieldsOf(root, "the file", ["mode"]);
  const notes: RuleNote[] = [];
  const isEnforced = enforces(mode);
  const read: LimitRule[] = [];
  for (const node of itemsOf(rules, "rules")) {
    if (read.length === MAX_RULES) throw new RuleError(node, `there are more than ${MAX_RULES} rules`);
    const rule = ruleOf(node, isEnforced, notes);
    if (read.some(({ name }) => name === rule.name)) throw new RuleError(node, `two rules are named ${rule.name}`);
    read.push(rule);
  }
  return { rules: read, notes };
}

/** @param mayEnforce false if the file has `mode: report`, which overrides the mode of each rule. */
function ruleOf(node: FileNode, mayEnforce: boolean, notes: RuleNote[]): LimitRule {
  const fields = withoutBlanks(fieldsOf(node, "a rule", RULE_KEYS), notes);
  if (fields.name === undefined) throw new RuleError(node, "a rule needs a name");
  const name = textOf(fields.name, "name").trim();
  if (!NAME.test(name)) throw new RuleError(fields.name, "a name has up to 63 letters, digits and any of _ . : / -");
  const prefixes = valuesOf(fields.prefix, "prefix").map((item) => prefixOf(item, notes));
  const rate = rateOf(fields);
  const quota = quotaOf(fields, prefixes);
  if (rate === undefined && quota === undefined)
    throw new RuleError(node, `rule ${name} limits nothing; it needs one of ${[...RATES, ...QUOTAS].join(", ")}`);
  const rule = {
    name,
    isEnforced: enforces(fields.mode) && mayEnforce,
    users: valuesOf(fields.user, "user").map((item) => userOf(item, notes)),
    networks: wordsOf(fields.address, "address").map((item) => networkOf(item, notes)),
    prefixes,
    only: fields.only && choiceOf(fields.only, "only", ["reads", "writes"] as const),
    rate,
    quota,
  };
  noteSurprises(fields, rule, notes);
  return rule;
}

function enforces(mode: FileNode | undefined): boolean {
  return mode === undefined || choiceOf(mode, "mode", MODES) === "enforce";
}

function rateOf(fields: Fields): Rate | undefined {
  if (RATES.every((key) => fields[key] === undefined)) {
    forbid(fields, RATE_OPTIONS, `needs ${RATES.join(" or ")}`);
    return undefined;
  }
  return newRate({
    callsPerSecond: positive(fields, "calls-per-second", numberOf),
    bytesPerSecond: positive(fields, "bytes-per-second", sizeOf),
    burstMs: fields.burst && burstOf(fields.burst),
    maxQueuedCalls: countOf(fields, "max-queued-calls"),
    maxQueuedBytes: sizeOf(fields, "max-queued-bytes"),
    per: fields.per && choiceOf(fields.per, "per", ["user", "address"] as const),
  });
}

function quotaOf(fields: Fields, [range, ...others]: LimitRule["prefixes"]): Quota | undefined {
  const given = fields["max-keys"] ?? fields["max-bytes"];
  if (given === undefined) return undefined;
  if (range === undefined || others.length > 0)
    throw new RuleError(given, 'a quota needs exactly one prefix; "" is the whole store');
  forbid(fields, CONDITIONS, "cannot be in a rule with a quota, which counts all keys of its prefix");
  return {
    range,
    maxKeys: countOf(fields, "max-keys") ?? Number.POSITIVE_INFINITY,
    maxBytes: sizeOf(fields, "max-bytes") ?? Number.POSITIVE_INFINITY,
  };
}

function forbid(fields: Fields, keys: readonly Key[], why: string): void {
  for (const key of keys) {
    const node = fields[key];
    if (node !== undefined) throw new RuleError(node, `${key} ${why}`);
  }
}

/**
 * Drops the amounts that have no value, and warns about them. A template produces such blanks when a variable is unset.
 * A blank condition is still an error, because without the condition the rule would match more requests.
 */
function withoutBlanks(written: Fields, notes: RuleNote[]): Fields {
  const fields = { ...written };
  for (const key of AMOUNTS) {
    const node = fields[key];
    if (node?.kind !== "value" || !(isNull(node) || node.text === "")) continue;
    notes.push(warningAt(node, `${key} has no value, and is ignored`));
    delete fields[key];
  }
  return fields;
}

/** Warns about values that are valid, but are probably not what the author meant. */
function noteSurprises(fields: Fields, { prefixes, quota }: LimitRule, notes: RuleNote[]): void {
  const warn = (key: Key, text: string): void => void notes.push(warningAt(fields[key]!, `${key} ${text}`));
  if (quota === undefined && prefixes.some(({ from }) => from === "")) warn("prefix", "is empty, and matches all keys");
  if (quota?.maxKeys === 0) warn("max-keys", "is 0, which allows no new key; leave it out for no limit");
  if (quota?.maxBytes === 0) warn("max-bytes", "is 0, which allows no growth; leave it out for no limit");
  for (const key of AMOUNTS) {
    const text = amountText(fields, key) ?? "";
    if (/^[1-9]\d{0,2}\.\d00$/.test(text)) warn(key, `${text} is read as ${Number(text)}`);
  }
}

function networkOf(node: FileNode, notes: RuleNote[]): string {
  const text = textOf(node, "address");
  const network = parseNetwork(text.replace(/^\[(.*)\]/, "$1"));
  if (network === undefined) throw new RuleError(node, `${quote(text)} is no IP address or CIDR block`);
  const [address = "", length] = text.split("/");
  if (length === undefined && /(?:\.0|::)$/.test(address))
    notes.push(warningAt(node, `address ${text} is one host; a network needs a length, as in 10.1.0.0/16`));
  else if (parseNetwork(address)?.includes("1", network.length))
    notes.push(warningAt(node, `address ${text} is a whole network; leave out /${length} for one host`));
  return network;
}

function burstOf(node: FileNode): number {
  const ms = parseGoDuration(
    textOf(node, "burst")
      .trim()
      .replaceAll(/\s+(?=[a-z])/g, ""),
  );
  if ("value" in ms && ms.value >= MIN_BURST_MS) return ms.value;
  throw new RuleError(node, `burst must be a duration of at least ${MIN_BURST_MS}ms, such as 5s`);
}

function positive(fields: Fields, key: Key, read: typeof numberOf): number | undefined {
  const value = read(fields, key);
  if (value !== undefined && value < MIN_RATE)
    throw new RuleError(fields[key]!, `${key} must be above 0; leave it out for no limit`);
  return value;
}

/** Returns the text of a numeric field, without the optional "/s" of a rate such as 5MiB/s. */
function amountText(fields: Fields, key: Key): string | undefined {
  const text = fields[key] && textOf(fields[key], key).trim();
  return key.endsWith("-per-second") ? text?.replace(/\/\s*s(?:ec(?:ond)?)?$/, "") : text;
}

function numberOf(fields: Fields, key: Key): number | undefined {
  return amountOf(fields, key, parseNumber, "a number such as 1000, 0.5 or 10k");
}

function countOf(fields: Fields, key: Key): number | undefined {
  const count = numberOf(fields, key);
  if (count === undefined || Number.isInteger(count)) return count;
  throw new RuleError(fields[key]!, `${key} must be a whole number`);
}

function sizeOf(fields: Fields, key: Key): number | undefined {
  return amountOf(fields, key, parseSize, "a size such as 4096, 500kB or 10MiB");
}

function amountOf(fields: Fields, key: Key, parse: typeof parseNumber, wanted: string): number | undefined {
  const text = amountText(fields, key);
  if (text === undefined) return undefined;
  const amount = parse(text);
  if (amount === undefined) throw new RuleError(fields[key]!, `${key} must be ${wanted}, not ${quote(text)}`);
  return amount;
}

/** Whether `rules` lacks this rule or any of its limits. */
function isLifted(rule: LimitRule, rules: readonly LimitRule[]): boolean {
  const next = maximaOf(rules.find(({ name }) => name === rule.name));
  return maximaOf(rule).some((max, i) => Number.isFinite(max) && !Number.isFinite(next[i]));
}

function maximaOf({ rate, quota }: Partial<LimitRule> = {}): (number | undefined)[] {
  return [rate?.callsPerSecond, rate?.bytesPerSecond, quota?.maxKeys, quota?.maxBytes];
}

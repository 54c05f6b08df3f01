/** Converts the tree of a limits file into rules (docs/limits.md). Each function throws a `RuleError`. */
import { keyFromText, type LimitRule, newRate, parseNetwork, prefixRange, type Quota, type Rate } from "@quorate/api";
import { parseGoDuration, quote } from "@quorate/flags";
import { choiceOf, fieldsOf, itemsOf, RuleError, textOf } from "../config/file/rule-tree.ts";
import type { FileNode } from "../config/file/tree.ts";

export type LimitsConfig = {
  readonly file: string;
  /** The last valid rules. A reload replaces them, so the restart for a repair does not depend on the file. */
  rules: readonly LimitRule[];
};

const MODES = ["enforce", "report"] as const;
const CONDITIONS = ["user", "address", "only"] as const;
const RATES = ["calls-per-second", "bytes-per-second"] as const;
const RATE_OPTIONS = ["per", "burst", "max-queued-calls", "max-queued-bytes"] as const;
const QUOTAS = ["max-keys", "max-bytes"] as const;
const RULE_KEYS = ["name", "mode", "prefix", ...CONDITIONS, ...RATES, ...RATE_OPTIONS, ...QUOTAS] as const;

type Key = (typeof RULE_KEYS)[number];
type Fields = Partial<Record<Key, FileNode>>;

/** Every request is matched against all rules. */
const MAX_RULES = 1_000;
/** Timers are too coarse to reach a rate with a shorter burst. */
const MIN_BURST_MS = 10;
/** A name is a metric label, and part of error messages. */
const NAME = /^[\w.:/-]{1,63}$/;
const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kKMGT])(i?))?B?$/;

export function readLimits(root: FileNode | undefined): readonly LimitRule[] {
  if (root === undefined) return [];
  const { mode, rules } = fieldsOf(root, "the file", ["mode", "rules"]);
  const isEnforced = enforces(mode);
  const read: LimitRule[] = [];
  for (const node of itemsOf(rules, "rules")) {
    if (read.length === MAX_RULES) throw new RuleError(node, `there are more than ${MAX_RULES} rules`);
    const rule = ruleOf(node, isEnforced);
    if (read.some(({ name }) => name === rule.name)) throw new RuleError(node, `two rules are named ${rule.name}`);
    read.push(rule);
  }
  return read;
}

/** @param mayEnforce false if the whole file only reports, whatever its rules say. */
function ruleOf(node: FileNode, mayEnforce: boolean): LimitRule {
  const fields = fieldsOf(node, "a rule", RULE_KEYS);
  if (fields.name === undefined) throw new RuleError(node, "a rule needs a name");
  const name = textOf(fields.name, "name");
  if (!NAME.test(name)) throw new RuleError(fields.name, "a name has up to 63 letters, digits and any of _ . : / -");
  const prefixes = valuesOf(fields, "prefix").map((item) => prefixRange(keyFromText(textOf(item, "prefix"))));
  const rate = rateOf(fields);
  const quota = quotaOf(fields, prefixes);
  if (rate === undefined && quota === undefined)
    throw new RuleError(node, `rule ${name} limits nothing; it needs one of ${[...RATES, ...QUOTAS].join(", ")}`);
  return {
    name,
    isEnforced: enforces(fields.mode) && mayEnforce,
    users: valuesOf(fields, "user").map((item) => textOf(item, "user")),
    networks: valuesOf(fields, "address").map(networkOf),
    prefixes,
    only: fields.only && choiceOf(fields.only, "only", ["reads", "writes"] as const),
    rate,
    quota,
  };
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

/** One value or a list. An empty list would match everything, which its author cannot have meant. */
function valuesOf(fields: Fields, key: Key): readonly FileNode[] {
  const node = fields[key];
  if (node?.kind !== "list") return node === undefined ? [] : [node];
  if (node.items.length === 0) throw new RuleError(node, `${key} is an empty list`);
  return node.items;
}

function networkOf(node: FileNode): string {
  const text = textOf(node, "address");
  const network = parseNetwork(text);
  if (network === undefined) throw new RuleError(node, `${quote(text)} is no IP address or CIDR block`);
  return network;
}

function burstOf(node: FileNode): number {
  const ms = parseGoDuration(textOf(node, "burst"));
  if ("value" in ms && ms.value >= MIN_BURST_MS) return ms.value;
  throw new RuleError(node, `burst must be a duration of at least ${MIN_BURST_MS}ms, such as 5s`);
}

function positive(fields: Fields, key: Key, read: typeof numberOf): number | undefined {
  const value = read(fields, key);
  if (value === 0) throw new RuleError(fields[key]!, `${key} must be above 0; leave it out for no limit`);
  return value;
}

function numberOf(fields: Fields, key: Key): number | undefined {
  const node = fields[key];
  if (node === undefined) return undefined;
  const text = textOf(node, key);
  if (!/^\d[\d_]{0,18}(\.\d{1,6})?$/.test(text))
    throw new RuleError(node, `${key} must be a number such as 100, not ${quote(text)}`);
  return Number(text.replaceAll("_", ""));
}

function countOf(fields: Fields, key: Key): number | undefined {
  const count = numberOf(fields, key);
  if (count === undefined || Number.isInteger(count)) return count;
  throw new RuleError(fields[key]!, `${key} must be a whole number`);
}

function sizeOf(fields: Fields, key: Key): number | undefined {
  const node = fields[key];
  if (node === undefined) return undefined;
  const text = textOf(node, key);
  const [, digits, unit, binary] = SIZE.exec(text.replaceAll("_", "")) ?? [];
  const exponent = unit === undefined ? 0 : 1 + "KMGT".indexOf(unit.toUpperCase());
  const bytes = Math.round(Number(digits) * (binary === "i" ? 1_024 : 1_000) ** exponent);
  if (Number.isSafeInteger(bytes)) return bytes;
  throw new RuleError(node, `${key} must be a size such as 4096, 500kB or 10MiB, not ${quote(text)}`);
}

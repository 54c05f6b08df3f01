/** Parses and validates the lines of an audit log, and formats records as readable text. */
import type { AuditKey, AuditRecord } from "@quorate/api";
import { printable } from "@quorate/flags";
import type { Match } from "./search.ts";

/** A line of output shows at most this many keys. `--json` shows all keys. */
const MAX_SHOWN_KEYS = 10;

/** Returns undefined if the line is not an audit record, such as a torn line or a line of the member's own log. */
export function parseRecord(line: string): AuditRecord | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return undefined;
  }
  if (!hasTexts(value, ["time", "member", "method"], ["id", "user", "address", "error", "since", "gap"]))
    return undefined;
  const { keys = [] } = value;
  const hasKeys = Array.isArray(keys) && keys.every(isKey);
  return hasKeys ? (value as AuditRecord) : undefined;
}

function isKey(value: unknown): boolean {
  if (!hasTexts(value, ["op", "key"], ["end"])) return false;
  const { deletedKeys = [] } = value;
  return Array.isArray(deletedKeys) && deletedKeys.every((key) => typeof key === "string");
}

function hasTexts(value: unknown, required: string[], optional: string[]): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  const fields = value as Record<string, unknown>;
  const isText = (name: string): boolean => typeof fields[name] === "string";
  return required.every(isText) && optional.every((name) => fields[name] === undefined || isText(name));
}

export function formatRecord(record: AuditRecord, match: Match): string {
  return printable(
    [record.time, word(record.member), ...columnsOf(record, match)].filter((column) => column).join("  "),
  );
}

function columnsOf(record: AuditRecord, { keys, maybe }: Match): (string | undefined)[] {
  const { user, address, front, method, outcome, dropped, gap, since } = record;
  if (dropped !== undefined) return [`GAP: ${dropped} records were dropped since ${since}`];
  if (gap !== undefined) return [`GAP: ${since === undefined ? "before this time" : `since ${since}`}, ${gap}`];
  const call = [user ? word(user) : "-", address || "-", front, method, outcome];
  return [...call, maybe && `MAYBE (${maybe})`, ...factsOf(record), describeKeys(record, keys)];
}

function factsOf({ repeated, since, revision, branch, details, error }: AuditRecord): string[] {
  const facts = Object.entries({ repeated, since, revision, branch, ...details, error }).filter(
    ([, value]) => value !== undefined,
  );
  return facts.map(([name, value]) => `${name}=${typeof value === "string" ? word(value) : JSON.stringify(value)}`);
}

function describeKeys({ keys: listed = [], omittedKeys }: AuditRecord, keys: readonly AuditKey[]): string {
  const parts = keys.slice(0, MAX_SHOWN_KEYS).map(describeKey);
  if (listed.length > parts.length) parts.push(`${listed.length - parts.length} more`);
  if (omittedKeys !== undefined) parts.push(`${omittedKeys} not recorded`);
  return parts.join(", ");
}

function describeKey({ op, key, end, cut, lease, deleted, in: branch }: AuditKey): string {
  const range = end === undefined ? word(key) : `${word(key)} to ${end === "" ? "the end" : word(end)}`;
  const notes = [
    cut && "cut",
    lease && `lease ${lease}`,
    deleted !== undefined && `${deleted} deleted`,
    branch && `in ${branch}`,
  ].filter((note) => note);
  return notes.length === 0 ? `${op} ${range}` : `${op} ${range} (${notes.join(", ")})`;
}

/** Quotes a text that could be mistaken for several words. The text between the quotes is valid for `--key`. */
function word(text: string): string {
  return /^[^ ",]+$/.test(text) && text !== "-" ? text : `"${text.replaceAll('"', "\\x22")}"`;
}

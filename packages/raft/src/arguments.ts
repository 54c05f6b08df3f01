/**
 * Run-time type checks of the public API's arguments. Plain JavaScript can pass a string for bytes or 1 for 1n, and
 * once such a value is in the log it is replicated to every member. A TypeError means a bug in the caller; retrying
 * does not help.
 */
import { isBytes } from "@quorate/base";
import type { ConfChangeSingle, ConfChangeV2, Message } from "@quorate/proto";
import type { ConfChangeAny } from "./conf-change.ts";

export function checkBytes(name: string, value: unknown): void {
  if (!isBytes(value)) throw new TypeError(`${name} must be a Uint8Array, not ${describeGiven(value)}`);
}

export function checkId(name: string, value: unknown): void {
  if (typeof value !== "bigint") throw new TypeError(`${name} must be a bigint, not ${describeGiven(value)}`);
}

export function checkConfChange(any: ConfChangeAny): void {
  if (any?.kind === "v2") return checkConfChangeV2(any.change);
  if (any?.kind !== "v1") {
    throw new TypeError(`a change must be { kind: "v1" or "v2", change }, not ${describeGiven(any)}`);
  }
  checkSingle(any.change);
}

export function checkConfChangeV2(change: ConfChangeV2): void {
  if (!Array.isArray(change?.changes)) {
    throw new TypeError(`a change must be a ConfChangeV2 (see confChangeAsV2), not ${describeGiven(change)}`);
  }
  change.changes.forEach(checkSingle);
}

function checkSingle(change: Pick<ConfChangeSingle, "type" | "nodeId">): void {
  checkId("nodeId of a change", change?.nodeId);
  if (typeof change.type !== "number")
    throw new TypeError(`type of a change must be a ConfChangeType, not ${describeGiven(change.type)}`);
}

/**
 * Returns an error text if a field of the message has the wrong type, and otherwise undefined. It runs for every
 * message, so it must stay cheap.
 */
export function messageFieldProblem(m: Message): string | undefined {
  if (typeof m !== "object" || m === null) return `${describeGiven(m)} is no message`;
  if (typeof m.from !== "bigint") return `from must be a bigint, not ${describeGiven(m.from)}`;
  if (typeof m.to !== "bigint") return `to must be a bigint, not ${describeGiven(m.to)}`;
  const { term, index, logTerm, commit, rejectHint } = m;
  // One sum checks all five fields: it is NaN if a field is NaN or undefined, and a string if a field is a string.
  const sum = term + index + logTerm + commit + rejectHint;
  if (typeof sum !== "number" || Number.isNaN(sum))
    return "term, index, logTerm, commit and rejectHint must be numbers";
  if (!Array.isArray(m.entries)) return `entries must be an array, not ${describeGiven(m.entries)}`;
  for (const { data } of m.entries) {
    if (data !== undefined && !isBytes(data))
      return `data of an entry must be a Uint8Array, not ${describeGiven(data)}`;
  }
  return undefined;
}

/** Formats a value for an error message, with its type and enough of its content for the caller to recognize it. */
export function describeGiven(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value === "string") return `the string ${JSON.stringify(value.slice(0, 40))}`;
  if (typeof value !== "object") return `the ${typeof value} ${String(value).slice(0, 40)}`;
  return `an object of class ${value.constructor?.name ?? "null"}`;
}

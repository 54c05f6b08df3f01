/** Keys, values and ranges as users give them, checked and turned into the bytes of a request. */
import { isBytes, prefixEnd } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { invalidArgument } from "./core/errors.ts";
import type { Interval } from "./core/requests.ts";

/** A string is stored as UTF-8. */
export type Bytes = string | Uint8Array;

/**
 * All keys with a prefix, or those from `from` up to but not including `to`, or one key. `{ prefix: "" }` is all keys.
 */
export type KeyRange =
  | { readonly prefix: Bytes; readonly from?: never; readonly to?: never; readonly key?: never }
  | { readonly from: Bytes; readonly to?: Bytes | undefined; readonly prefix?: never; readonly key?: never }
  | { readonly key: Bytes; readonly prefix?: never; readonly from?: never; readonly to?: never };

/** `Uint8Array<ArrayBuffer>`, as `Response` and `Blob` need it, written so that TypeScript before 5.7 reads it too. */
export type StoredBytes = ReturnType<Uint8Array["slice"]>;

export const RANGE_OPTIONS: readonly string[] = ["prefix", "from", "to", "key"];

/** The lowest key. As the end of a range it means that there is no end. */
const ZERO = new Uint8Array(1);
/** `TextEncoder` is faster from this length on. */
const LONG_TEXT = 200;
const encoder = new TextEncoder();
/** Keeps a byte order mark, so that text comes back as it was stored. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Always a copy: a request may be sent later, or again, when the caller has reused its buffer. */
export function bytesOf(given: Bytes, what: string): Uint8Array {
  if (typeof given === "string") {
    checkText(given, what);
    return given.length < LONG_TEXT ? encodeUtf8(given) : encoder.encode(given);
  }
  if (isBytes(given)) return new Uint8Array(given);
  const hint = what === "value" && given !== undefined ? "; use JSON.stringify or String" : "";
  throw invalidArgument(`the ${what} must be a string or a Uint8Array, not ${describe(given)}${hint}`);
}

/** UTF-8 has no form for half a character, so two different keys would become the same one. */
export function checkText(text: string, what: string): string {
  // The method is from ES2024. Node 20 has it, and an old browser goes without the check.
  if ((text as string & { isWellFormed?(): boolean }).isWellFormed?.() !== false) return text;
  throw invalidArgument(`the ${what} has a lone surrogate, which UTF-8 cannot store; use toWellFormed() or bytes`);
}

export function keyOf(given: Bytes, what = "key"): Uint8Array {
  const key = bytesOf(given, what);
  if (key.length === 0) throw invalidArgument(`the ${what} must not be empty`);
  return key;
}

/** Invalid UTF-8 becomes U+FFFD. */
export function textOf(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** A range must be named in exactly one way: a misspelt or undefined `prefix` must never mean all keys. */
export function intervalOf(range: Bytes | KeyRange): Interval {
  if (typeof range !== "object" || range === null || isBytes(range)) return { key: keyOf(range), rangeEnd: undefined };
  const { prefix, from, to, key } = range;
  const ways = [prefix, from, key].filter((way) => way !== undefined).length;
  if (ways !== 1 || (to !== undefined && from === undefined))
    throw invalidArgument(
      'give exactly one of "key", "prefix", or "from" with an optional "to"; { prefix: "" } is all keys',
    );
  if (key !== undefined) return { key: keyOf(key), rangeEnd: undefined };
  const start = prefix === undefined ? bytesOf(from!, "start of the range") : bytesOf(prefix, "prefix");
  const first = start.length === 0 ? ZERO : start;
  if (prefix !== undefined) return { key: first, rangeEnd: prefixEnd(start) };
  if (to === undefined) return { key: first, rangeEnd: ZERO };
  const end = keyOf(to, "end of the range");
  if (end.length === 1 && end[0] === 0) throw invalidArgument('to read up to the last key, leave "to" out');
  return { key: first, rangeEnd: end };
}

/** A whole number of at least `least`, or `undefined`. */
export function checkWhole<N extends number | undefined>(value: N, name: string, least: number): N {
  if (value === undefined || (Number.isSafeInteger(value) && value >= least)) return value;
  throw invalidArgument(`${name} must be a whole number of at least ${least}, not ${describe(value)}`);
}

export function checkId(id: bigint, what: string): bigint {
  if (typeof id !== "bigint") throw invalidArgument(`the id of a ${what} is a bigint, not ${describe(id)}`);
  return id;
}

/** A misspelt option could turn a conditional write into an unconditional one, so it is an error. */
export function checkOptions(options: object, ...known: readonly (readonly string[])[]): void {
  if (typeof options !== "object" || options === null)
    throw invalidArgument(`the options must be an object, not ${describe(options)}`);
  for (const name in options) {
    if (known.some((names) => names.includes(name))) continue;
    throw invalidArgument(`unknown option ${JSON.stringify(name)}; the options are ${known.flat().join(", ")}`);
  }
}

export function describe(value: unknown): string {
  if (typeof value === "number" || value === undefined || value === null) return String(value);
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

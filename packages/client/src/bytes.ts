/** Validates the keys, values and ranges that users pass, and converts them to the bytes of a request. */
import { type AllListed, isBytes, type OptionLists, prefixEnd, unknownOptionIn } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { invalidArgument } from "./core/errors.ts";
import type { Interval } from "./core/requests.ts";

/** A string is stored as UTF-8. */
export type Bytes = string | Uint8Array;

/**
 * Selects keys in one of three ways: by `prefix`, as the range that starts at `from` and ends before `to`, or as a
 * single `key`. `{ prefix: "" }` selects all keys.
 */
export type KeyRange =
  | { readonly prefix: Bytes; readonly from?: never; readonly to?: never; readonly key?: never }
  | { readonly from: Bytes; readonly to?: Bytes | undefined; readonly prefix?: never; readonly key?: never }
  | { readonly key: Bytes; readonly prefix?: never; readonly from?: never; readonly to?: never };

/**
 * This is `Uint8Array<ArrayBuffer>`, the type that `Response` and `Blob` require. It is written indirectly, because
 * TypeScript before 5.7 does not accept that type argument.
 */
export type StoredBytes = ReturnType<Uint8Array["slice"]>;

export const RANGE_OPTIONS = ["prefix", "from", "to", "key"] as const;

/** The lowest key. As the end of a range it means that there is no end. */
export const ZERO: Uint8Array = new Uint8Array(1);

/** A member refuses an empty key, so a range from the beginning starts at the lowest key. */
export function orLowestKey(key: Uint8Array): Uint8Array {
  return key.length === 0 ? ZERO : key;
}

/** For strings of at least this length, `TextEncoder` is faster than `encodeUtf8`. */
const LONG_TEXT = 200;
const encoder = new TextEncoder();
/** Keeps a byte order mark, so that text comes back as it was stored. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Always returns a copy, because the request may be sent or retried after the caller has reused its buffer. */
export function bytesOf(given: Bytes, what: string): Uint8Array {
  if (typeof given === "string") {
    checkText(given, what);
    return given.length < LONG_TEXT ? encodeUtf8(given) : encoder.encode(given);
  }
  if (isBytes(given)) return new Uint8Array(given);
  const hint = what === "value" && given !== undefined ? "; use JSON.stringify or String" : "";
  throw invalidArgument(`the ${what} must be a string or a Uint8Array, not ${describe(given)}${hint}`);
}

/** Rejects lone surrogates. UTF-8 cannot encode them, so two different strings could be stored as the same key. */
export function checkText(text: string, what: string): string {
  // A browser without `isWellFormed` skips the check.
  if (text.isWellFormed?.() !== false) return text;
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

/**
 * Converts a key or range to the interval of a request. A range must have exactly one of `key`, `prefix` and `from`.
 * Otherwise a misspelt or undefined `prefix` could select all keys.
 */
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
  const first = orLowestKey(start);
  if (prefix !== undefined) return { key: first, rangeEnd: prefixEnd(start) };
  if (to === undefined) return { key: first, rangeEnd: ZERO };
  const end = keyOf(to, "end of the range");
  if (end.length === 1 && end[0] === 0) throw invalidArgument('to read up to the last key, leave "to" out');
  return { key: first, rangeEnd: end };
}

/** Works like `intervalOf`, for a range that is not mixed with other options. A misspelt `to` would widen the range. */
export function checkedInterval(keys: Bytes | KeyRange): Interval {
  if (typeof keys === "object" && !isBytes(keys)) checkOptions(keys, RANGE_OPTIONS);
  return intervalOf(keys);
}

/** Throws unless the value is undefined, or a whole number that is not below `least`. */
export function checkWhole<N extends number | undefined>(value: N, name: string, least: number): N {
  if (value === undefined || (Number.isSafeInteger(value) && value >= least)) return value;
  throw invalidArgument(`${name} must be a whole number of at least ${least}, not ${describe(value)}`);
}

export function checkId(id: bigint, what: string): bigint {
  if (typeof id !== "bigint") throw invalidArgument(`the id of a ${what} is a bigint, not ${describe(id)}`);
  return id;
}

/** Rejects unknown options. The compiler checks that the lists have exactly the options of the type. */
export function checkOptions<T extends object, const Known extends OptionLists<T>>(
  options: T & NoInfer<AllListed<T, Known[number][number]>>,
  ...known: Known
): void {
  if (typeof options !== "object" || options === null)
    throw invalidArgument(`the options must be an object, not ${describe(options)}`);
  const problem = unknownOptionIn(options, known);
  if (problem !== undefined) throw invalidArgument(problem);
}

export function checkFunction(given: unknown, name: string): void {
  if (typeof given !== "function") throw invalidArgument(`${name} must be a function, not ${describe(given)}`);
}

export function describe(value: unknown): string {
  if (typeof value === "number" || value === undefined || value === null) return String(value);
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

export function checkTimeout<N extends number | undefined>(ms: N, name = "timeoutMs"): N {
  if (ms === undefined || (typeof ms === "number" && ms > 0)) return ms;
  throw invalidArgument(`${name} must be a positive number of milliseconds, or Infinity`);
}

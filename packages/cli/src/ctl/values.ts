/**
 * Declares the flags of the client commands, `backup`, `deploy` and `ui`, and parses their values. The member and the
 * other tools declare their flags with `@quorate/flags`.
 */
import { idFromHex } from "@quorate/base";
import { parseGoBool, parseGoDuration, quote } from "@quorate/flags";
import { type Failure, usageError } from "./failure.ts";

/** Parses a flag's value or an argument. If the text is invalid, it throws a usage error that mentions `name`. */
export type Parse<T> = (text: string, name: string) => T;

export type Flag<T = unknown> = {
  readonly about: string;
  /** The placeholder for the flag's value in the help, such as `N`. Undefined for a boolean flag. */
  readonly value: string | undefined;
  readonly parse: Parse<T>;
  readonly initial: T;
  readonly short?: string;
  readonly choices?: readonly string[];
  /** Accepted, but not shown in help or completion. */
  readonly isHidden?: boolean;
};

/** Flags keyed by their names in camel case, such as `fromKey` for `--from-key`. */
export type Flags = Readonly<Record<string, Flag>>;
export type ValuesOf<F extends Flags> = { readonly [Name in keyof F]: F[Name]["initial"] };

type Extras = Pick<Flag, "short" | "isHidden">;

/** `fromKey` becomes `from-key`. */
export function flagName(key: string): string {
  return key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Defines a boolean flag, which is given as `--name` or, as in etcdctl, `--name=false`. */
export function toggle(about: string, extras: Extras & { readonly initial?: boolean } = {}): Flag<boolean> {
  return { about, value: undefined, parse: bool, initial: false, ...extras };
}

/** Defines a flag of the form `--name VALUE`. Its value is undefined if it is not given. */
export function option<T>(value: string, about: string, parse: Parse<T>, extras: Extras = {}): Flag<T | undefined> {
  return { about, value, parse, initial: undefined, ...extras };
}

/** Defines a flag whose value is one of `choices`, ignoring case. The choices must be in lower case. */
export function choice<const T extends string>(
  choices: readonly T[],
  about: string,
  extras: Extras = {},
): Flag<T | undefined> {
  const parse = (given: string, name: string): T => {
    const found = choices.find((one) => one === given.toLowerCase());
    if (found === undefined) throw mustBe(name, `one of ${choices.join(", ")}`, given);
    return found;
  };
  return { ...option("NAME", `${about}: ${choices.join(", ")}`, parse, extras), choices };
}

export function text(given: string): string {
  return given;
}

/** Parses a comma-separated list. A flag with this parser may be repeated. */
export function list(given: string): string[] {
  return given.split(",").flatMap((item) => item.trim() || []);
}

/** Parses a non-negative integer. */
export function whole(given: string, name: string): number {
  if (!/^\d+$/.test(given) || !Number.isSafeInteger(Number(given))) throw mustBe(name, "a whole number", given);
  return Number(given);
}

/** Parses a positive duration in Go's syntax, and returns milliseconds. */
export function duration(given: string, name: string): number {
  const parsed = parseGoDuration(given);
  if ("problem" in parsed || parsed.value <= 0) throw mustBe(name, "a duration such as 500ms, 5s or 1m30s", given);
  return parsed.value;
}

/** A TTL: a number of seconds, or a duration. */
export function seconds(given: string, name: string): number {
  const parsed = parseGoDuration(/^\d+$/.test(given) ? `${whole(given, name)}s` : given);
  if ("problem" in parsed || parsed.value <= 0 || parsed.value % 1000 !== 0)
    throw mustBe(name, "whole seconds, such as 30 or 5m", given);
  return parsed.value / 1000;
}

/** Parses a hexadecimal member ID or lease ID. */
export function hexId(given: string, name: string): bigint {
  const id = idFromHex(given);
  if (id === undefined) throw mustBe(name, "a hexadecimal id such as 694d77aa9e38260f", given);
  return id;
}

/** Parses a hexadecimal lease ID as a signed 64-bit integer, which is its type in etcd's API. */
export function leaseId(given: string, name: string): bigint {
  return BigInt.asIntN(64, hexId(given, name));
}

function bool(given: string, name: string): boolean {
  const parsed = parseGoBool(given);
  if ("problem" in parsed) throw mustBe(name, "true or false", given);
  return parsed.value;
}

function mustBe(name: string, expected: string, given: string): Failure {
  return usageError(`${name} must be ${expected}, not ${quote(given)}`);
}

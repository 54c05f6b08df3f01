/** The definition of a flag, and the typed values of a set of flags. */
import { assert } from "@quorate/base";
import { type Parsed, parseGoBool, parseGoDuration, parseGoInt } from "./go-values.ts";
import type { MemberUrl } from "./urls.ts";

/** The parsed value of a flag. A duration is a number of milliseconds. */
export type FlagValue = string | boolean | number | readonly string[] | readonly MemberUrl[];

export type FlagType = {
  /** A "switch" needs no value. Repeating a "list" flag adds to its values. For other flags, the last value wins. */
  readonly form: "switch" | "text" | "number" | "list";
  readonly parse: (text: string) => Parsed<FlagValue>;
};

export type Flag = FlagType & {
  readonly name: string;
  /** The one-letter form of the flag. */
  readonly short?: string;
  /** A former name that is still accepted. */
  readonly oldName?: string | undefined;
  /** The default, as it would be written on the command line. */
  readonly initial: string;
  readonly help: string;
};

type TypeName = "string" | "list" | "bool" | "duration" | "int" | "uint";

const TYPES: Readonly<Record<TypeName, FlagType>> = {
  string: { form: "text", parse: (text) => ({ value: text }) },
  list: { form: "list", parse: (text) => ({ value: text.split(",").flatMap((item) => item.trim() || []) }) },
  bool: { form: "switch", parse: parseGoBool },
  duration: { form: "text", parse: parseGoDuration },
  int: integerFrom(Number.MIN_SAFE_INTEGER),
  uint: integerFrom(0),
};

function integerFrom(min: number): FlagType {
  return { form: "number", parse: (text) => parseGoInt(text, { min, max: Number.MAX_SAFE_INTEGER }) };
}

export function flag(type: TypeName, name: string, initial: string, help: string): Flag {
  return { ...TYPES[type], name, initial, help };
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** The environment variable of a flag, such as ETCD_DATA_DIR. */
export function environmentName(prefix: "ETCD" | "ETCDCTL" | "QUORATE_DEFAULT", name: string): string {
  return `${prefix}_${name.toUpperCase().replaceAll("-", "_")}`;
}

/**
 * The values of a set of flags, from any source. Reading an unknown flag, or using the wrong type, fails an assertion.
 */
export class FlagValues {
  readonly #flags: ReadonlyMap<string, Flag>;
  readonly #given = new Map<string, FlagValue>();

  constructor(flags: readonly Flag[]) {
    this.#flags = new Map(flags.map((one) => [one.name, one]));
  }

  set(name: string, value: FlagValue): void {
    this.#given.set(name, value);
  }

  isGiven(name: string): boolean {
    return this.#given.has(name);
  }

  /** True if the value equals the default, whether or not it was given. */
  isDefault(name: string): boolean {
    return JSON.stringify(this.get(name)) === JSON.stringify(this.defaultOf(name));
  }

  text(name: string): string {
    const value = this.get(name);
    assert(typeof value === "string", `--${name} is a string`);
    return value;
  }

  number(name: string): number {
    const value = this.get(name);
    assert(typeof value === "number", `--${name} is a number`);
    return value;
  }

  isOn(name: string): boolean {
    const value = this.get(name);
    assert(typeof value === "boolean", `--${name} is a switch`);
    return value;
  }

  texts(name: string): readonly string[] {
    const list = this.#list(name);
    assert(
      list.every((item) => typeof item === "string"),
      `--${name} is a list of strings`,
    );
    return list;
  }

  urls(name: string): readonly MemberUrl[] {
    const list = this.#list(name);
    assert(
      list.every((item) => typeof item === "object"),
      `--${name} is a list of URLs`,
    );
    return list;
  }

  #list(name: string): readonly (string | MemberUrl)[] {
    const value = this.get(name);
    assert(typeof value === "object", `--${name} is a list`);
    return value;
  }

  get(name: string): FlagValue {
    return this.#given.get(name) ?? this.defaultOf(name);
  }

  defaultOf(name: string): FlagValue {
    const known = this.#flags.get(name);
    assert(known !== undefined, `--${name} is in the table`);
    const parsed = known.parse(known.initial);
    assert("value" in parsed, `the default of --${name} is valid`);
    return parsed.value;
  }
}

/** A row of the member's flag table, which drives the command line, the environment, the config file and --help. */
import { unreachable } from "@quorate/base";
import {
  bareText,
  type Flag,
  type FlagValue,
  type MemberUrl,
  type Parsed,
  parseGoBool,
  parseGoDuration,
  parseGoInt,
  parseHosts,
  parseOrigins,
  parseUrls,
} from "@quorate/flags";
import { parseFeatureGates } from "./feature-gates.ts";

/** The kinds of flags, and the types of their values. */
export type ValueByKind<Choice = string> = {
  /** Any text, kept exactly. */
  string: string;
  /** A keyword or similar value, validated later. */
  word: string;
  bool: boolean;
  uint: number;
  uint32: number;
  int: number;
  /** A Go duration such as "1m30s", held in milliseconds. A configuration file gives it in integer nanoseconds. */
  duration: number;
  /** Comma-separated; sorted by text. */
  urls: readonly MemberUrl[];
  /** name=url,name=url */
  members: string;
  /** Comma-separated URLs, "loopback" or "*". */
  origins: readonly string[];
  /** Comma-separated host names or "*"; the file may also use a list. */
  hosts: readonly string[];
  /** Comma-separated words; the file may also use a list. */
  strings: readonly string[];
  choice: Choice;
  /** A=true,B=false. */
  gates: string;
};

type FlagKind = keyof ValueByKind;

type Support = {
  /** Why any value but the default is rejected. */
  readonly unsupported?: string;
  /** Why the flag has no effect. A member logs this if the value is not the default. */
  readonly noEffect?: string;
  /** Deprecated in etcd 3.5, which warns about it, and removed in 3.6. */
  readonly isRetired?: true;
  /** etcd 3.7 warns that 3.8 will remove the flag. This text follows the flag's name in that warning. */
  readonly deprecation?: string;
};

export type FlagSpec = Flag &
  Support & {
    readonly kind: FlagKind;
    readonly group: string;
    /** The path in the configuration file, with sections joined by "/"; undefined if the file cannot set it. */
    readonly fileKey: string | undefined;
    readonly choices: readonly string[];
  };

export type FlagRow = readonly [name: string, kind: FlagKind, initial: string, help: string, options?: RowOptions];

type RowOptions = Support & {
  /** The path in the configuration file if it is not the flag's name, or "none". */
  readonly file?: string;
  /** Set if etcd 3.5 has this flag with the prefix "experimental-". */
  readonly experimental?: true;
  readonly choices?: readonly string[];
  /** The value of the field in `Config` if the flag is 0. */
  readonly zero?: number | "default" | "unlimited";
  /** Marks an integer flag as a time, by adding this suffix to the name of its field in `Config`. */
  readonly unit?: "Ms";
};

export function specsOf(group: string, ...tables: (readonly FlagRow[])[]): FlagSpec[] {
  const rows = tables.flat();
  return rows.map(([name, kind, initial, help, { file = name, experimental, choices = [], ...support } = {}]) => ({
    name,
    kind,
    initial,
    group,
    help,
    form: kind === "bool" ? "switch" : "text",
    parse: (text) => parseValue({ kind, initial, choices }, text),
    fileKey: file === "none" ? undefined : file,
    oldName: experimental ? `experimental-${name}` : undefined,
    choices,
    ...support,
  }));
}

/**
 * Parses a flag's value, with etcd's error messages. Surrounding spaces and quotes are kept only for "string" flags.
 */
function parseValue(spec: Pick<FlagSpec, "kind" | "initial" | "choices">, given: string): Parsed<FlagValue> {
  if (spec.kind === "string") return { value: given };
  const text = bareText(given);
  switch (spec.kind) {
    case "word":
    case "members":
      return { value: text };
    case "bool":
      return parseGoBool(text);
    case "uint":
      return parseInt64(text, { min: 0, max: 2 ** 64 });
    case "uint32":
      return parseGoInt(text, { min: 0, max: 0xffff_ffff });
    case "int":
      return parseInt64(text, { min: -(2 ** 63), max: 2 ** 63 });
    case "duration":
      return parseGoDuration(text);
    case "urls":
      // An empty list means the default, as in etcd.
      if (text !== "") return parseUrls(text);
      return spec.initial === "" ? { value: [] } : parseUrls(spec.initial);
    case "origins":
      return parseOrigins(text);
    case "hosts":
      return parseHosts(text);
    case "strings":
      return { value: text === "" ? [] : [...new Set(text.split(",").map((part) => part.trim()))] };
    case "choice":
      return spec.choices.includes(text.toLowerCase()) ? { value: text.toLowerCase() } : { problem: "invalid value" };
    case "gates": {
      const gates = parseFeatureGates(text);
      return "problem" in gates ? gates : { value: text };
    }
    default:
      return unreachable(spec.kind);
  }
}

/** Parses a 64-bit integer and clamps it to the safe range: no flag needs to distinguish larger values. */
function parseInt64(text: string, bounds: { readonly min: number; readonly max: number }): Parsed<number> {
  const parsed = parseGoInt(text, bounds);
  if ("problem" in parsed) return parsed;
  return { value: Math.max(Number.MIN_SAFE_INTEGER, Math.min(parsed.value, Number.MAX_SAFE_INTEGER)) };
}

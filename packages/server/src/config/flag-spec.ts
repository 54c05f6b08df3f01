/** A row of the member's flag table, which drives the command line, the environment, the config file and --help. */
import { unreachable } from "@quorate/base";
import {
  bareText,
  type Flag,
  type FlagValue,
  type Parsed,
  parseGoBool,
  parseGoDuration,
  parseGoInt,
  parseOrigins,
  parseUrls,
} from "@quorate/flags";
import { parseFeatureGates } from "./feature-gates.ts";

export type FlagKind =
  /** Any text, kept exactly. */
  | "string"
  /** A keyword or similar value, validated later. */
  | "word"
  | "bool"
  /** Integers: unsigned, unsigned below 2^32, and signed. */
  | "uint"
  | "uint32"
  | "int"
  /** "1m30s"; milliseconds in the configuration, integer nanoseconds in the file. */
  | "duration"
  /** Comma-separated URLs. */
  | "urls"
  /** name=url,name=url */
  | "members"
  /** "*" or comma-separated URLs. */
  | "origins"
  /** Comma-separated words; the file may also use a list. */
  | "strings"
  /** One of a few words. */
  | "choice"
  /** A=true,B=false. */
  | "gates";

export const FLAG_GROUPS = [
  "Member",
  "Clustering",
  "Security",
  "Auth",
  "Profiling and Monitoring",
  "Logging",
  "Distributed tracing",
  "Features",
  "Unsafe",
  "Quorate",
  "Removed after etcd 3.5",
] as const;

export type FlagGroup = (typeof FLAG_GROUPS)[number];

type Support = {
  /** Why any value but the default is rejected. */
  readonly unsupported?: string;
  /** Why the flag has no effect. A member logs this if the value is not the default. */
  readonly noEffect?: string;
  /** Deprecated in etcd 3.5, which warns about it, and removed in 3.6. */
  readonly isRetired?: true;
};

export type FlagSpec = Flag &
  Support & {
    readonly kind: FlagKind;
    readonly group: FlagGroup;
    /** The path in the configuration file, with sections joined by "/"; undefined if the file cannot set it. */
    readonly fileKey: string | undefined;
    readonly choices: readonly string[];
  };

export type FlagRow = readonly [name: string, kind: FlagKind, initial: string, help: string, options?: RowOptions];

type RowOptions = Support & {
  /** The path in the configuration file if it is not the flag's name, or "none". */
  readonly file?: string;
  /** etcd 3.5 prefixes the name with "experimental-". */
  readonly experimental?: true;
  readonly choices?: readonly string[];
};

export function specsOf(group: FlagGroup, rows: readonly FlagRow[]): FlagSpec[] {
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

/** Except in strings, spaces and quotes around a value are ignored. Errors have etcd's wording. */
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
      return text === "" ? { value: [text] } : parseOrigins(text);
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

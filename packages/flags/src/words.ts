/** Words of a command line as etcdutl takes them: --x v, --x=v, -x v, -xv, switches without a value, files anywhere between. */
import { unreachable } from "@quorate/base";
import type { SnapshotFlag } from "./flag-table.ts";
import { type Parsed, parseGoBool, parseGoDuration, parseGoInt, quote } from "./go-values.ts";

export type Words =
  | { readonly kind: "help" }
  | { readonly kind: "problem"; readonly problem: string }
  | {
      readonly kind: "words";
      /** Checked texts of all flags, given or not. */
      readonly flags: ReadonlyMap<string, string>;
      readonly given: ReadonlySet<string>;
      readonly files: readonly string[];
    };

export function readWords(argv: readonly string[], flags: readonly SnapshotFlag[]): Words {
  const values = new Map(flags.map(({ name, initial }) => [name, initial]));
  const given = new Set<string>();
  const files: string[] = [];
  for (let at = 0; at < argv.length; at++) {
    const word = argv[at] ?? "";
    if (word === "--") return { kind: "words", flags: values, given, files: [...files, ...argv.slice(at + 1)] };
    if (word.length < 2 || !word.startsWith("-")) {
      files.push(word);
      continue;
    }
    const { title, inline } = splitWord(word);
    if (title === "--help" || title === "-h") return { kind: "help" };
    const flag = flags.find(({ name, short }) => title === `--${name}` || title === `-${short}`);
    if (flag === undefined) return { kind: "problem", problem: `unknown flag: ${title}` };
    const value = inline ?? (flag.kind === "bool" ? "true" : argv[++at]);
    if (value === undefined) return { kind: "problem", problem: `flag needs an argument: ${title}` };
    const wrong = problemOf(flag, value);
    if (wrong !== undefined) {
      return {
        kind: "problem",
        problem: `invalid argument ${quote(value)} for ${quote(`--${flag.name}`)} flag: ${wrong}`,
      };
    }
    const before = flag.kind === "list" && given.has(flag.name) ? `${values.get(flag.name)},` : "";
    values.set(flag.name, before + value);
    given.add(flag.name);
  }
  return { kind: "words", flags: values, given, files };
}

function splitWord(word: string): { readonly title: string; readonly inline: string | undefined } {
  const [, title = word, inline] = /^(--[^=]*|-[^-])=?(.*)$/s.exec(word) ?? [];
  const hasValue = word.length > title.length;
  return { title, inline: hasValue ? inline : undefined };
}

function problemOf({ kind }: SnapshotFlag, text: string): string | undefined {
  const parsed = parsedAs(kind, text);
  return "problem" in parsed ? parsed.problem : undefined;
}

function parsedAs(kind: SnapshotFlag["kind"], text: string): Parsed<unknown> {
  switch (kind) {
    case "string":
    case "list":
      return { value: text };
    case "duration":
      return parseGoDuration(text);
    case "bool":
      return parseGoBool(text);
    case "int":
      return parseGoInt(text, { min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER });
    case "uint":
      return parseGoInt(text, { min: 0, max: Number.MAX_SAFE_INTEGER });
    default:
      return unreachable(kind);
  }
}

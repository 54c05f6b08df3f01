/** The `txn` command. Its input has etcdctl's format: comparisons, success requests, and failure requests. */
import { decodeUtf8 } from "@quorate/base";
import { type Comparison, compare, type Line, linesOf, type Op, type Operator, op } from "@quorate/client";
import { quote } from "@quorate/flags";
import { encodeUtf8 } from "@quorate/proto";
import { type Command, type Context, command } from "../command.ts";
import { Failure, failureOf, hasCode, usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { type Flags, flagName, leaseId, toggle, type ValuesOf, whole } from "../values.ts";
import { entryJson } from "./entries.ts";
import { goUnquote } from "./go-string.ts";
import { rangeOf } from "./range.ts";
import { entryPrinter, GET_FLAGS, readOptionsOf } from "./read.ts";
import {
  checkDeletion,
  DELETE_FLAGS,
  deleteJson,
  PUT_FLAGS,
  printDelete,
  printPut,
  putJson,
  putOptionsOf,
} from "./write.ts";

type Result = { readonly json: object; readonly print: (out: Output) => void };
type Parts = { readonly compare: Comparison[]; readonly success: Op<Result>[]; readonly failure: Op<Result>[] };

const PROMPTS = [
  'Comparisons, such as value("key") = "old"; an empty line ends each part:',
  "Requests on success (get, put, del):",
  "Requests on failure (get, put, del):",
];
/** Bounds the memory for the input. It is far above the request limit of any member. */
const MAX_CHARACTERS = 64 * 1024 * 1024;
const QUOTED = String.raw`"([^"\\]*(?:\\.[^"\\]*)*)"`;
const COMPARISON = new RegExp(String.raw`^(\w+)\(\s*${QUOTED}\s*\)\s*(==?|!=|<|>)\s*(?:${QUOTED}|(\w+))$`, "s");
const WORD = new RegExp(String.raw`(?:${QUOTED}|'([^']*)'|([^\s"']\S*))(?:\s+|$)`, "sy");

export const txn: Command = command({
  name: "txn",
  summary: "run a transaction",
  about:
    "Reads three parts from standard input, each ended by an empty line: comparisons, the requests to run if all " +
    "of them hold, and the requests to run otherwise. Prints SUCCESS or FAILURE, and the results.\n\n" +
    'A comparison is TARGET("KEY") OPERATOR "VALUE", with the target value, version, create, mod or lease, and ' +
    "the operator =, !=, < or >. A request is a get, put or del. Put flags such as --yes on the request's line. " +
    "Quoted text can have Go's escapes, such as \\xff.",
  flags: { interactive: toggle("accepted for compatibility with etcdctl", { short: "i", isHidden: true }) },
  examples: [String.raw`printf 'value("mode") = "slow"\n\nput mode fast\n\nget mode\n' | quorate txn`],
  async run(context) {
    const { out } = context;
    const db = await context.connect();
    const { succeeded, revision, results } = await db.txn(await readParts(context));
    out.result({ succeeded, revision, results: results.map(({ json }) => json) }, succeeded ? "SUCCESS" : "FAILURE");
    if (out.isJson) return;
    for (const { print } of results) {
      out.line();
      print(out);
    }
  },
});

/**
 * Reads the three parts of a transaction. In interactive use, reading stops at the third empty line. Otherwise it
 * continues to the end of the input.
 */
export async function readParts(context: Context, ownPrompt?: (part: number) => void): Promise<Parts> {
  const { input, isInteractive, out } = context;
  const prompt = ownPrompt ?? (isInteractive ? (part: number): void => out.note(PROMPTS[part]!) : undefined);
  const parts: Parts = { compare: [], success: [], failure: [] };
  let part = 0;
  let characters = 0;
  prompt?.(0);
  for await (const line of inputLines(input())) {
    characters += line.text.length;
    if (characters > MAX_CHARACTERS) throw usageError("the transaction is longer than 64 MiB");
    if (line.text !== "") atLine(line, (text) => addLine(context, parts, part, text));
    else if (++part === PROMPTS.length && prompt !== undefined) break;
    else prompt?.(part);
  }
  if (characters === 0) throw usageError("the transaction is empty\nRun 'quorate help txn' for its format.");
  return parts;
}

/**
 * Yields the lines of the input. Input that is not text becomes a usage error, so that the command gets the right exit
 * code even when it imitates etcdctl.
 */
async function* inputLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Line, void> {
  try {
    yield* linesOf(chunks);
  } catch (error) {
    throw hasCode(error, "InvalidArgument") ? usageError(error.message) : error;
  }
}

/** Runs `read`, and names the line in its error. */
function atLine<T>({ number, text }: Line, read: (text: string) => T): T {
  try {
    return read(text);
  } catch (error) {
    const { message, exitCode } = failureOf(error);
    throw new Failure(`line ${number}: ${message}`, exitCode);
  }
}

function addLine(context: Context, parts: Parts, part: number, text: string): void {
  if (part === 0) parts.compare.push(comparisonOf(text));
  else if (part < PROMPTS.length) parts[part === 1 ? "success" : "failure"].push(requestOf(context, text));
  else throw usageError("the transaction has ended already: exactly one empty line separates its three parts");
}

function comparisonOf(text: string): Comparison {
  const [, target, quotedKey = "", sign, quotedValue, bare = ""] = COMPARISON.exec(text) ?? [];
  if (target === undefined) {
    const hint = /^(get|put|del)\s/.test(text) ? "; an empty line must come before the requests" : "";
    throw usageError(`expected a comparison such as value("key") = "old"${hint}`);
  }
  const key = goUnquote(quotedKey);
  const operator = (sign === "==" ? "=" : sign) as Operator;
  const value = quotedValue ?? bare;
  if (/^val(ue)?$/.test(target)) return compare.value(key, operator, goUnquote(value));
  if (/^ver(sion)?$/.test(target)) return compare.version(key, operator, whole(value, "the version"));
  if (/^c(reate)?$/.test(target)) return compare.createRevision(key, operator, whole(value, "the revision"));
  if (/^m(od)?$/.test(target)) return compare.modRevision(key, operator, whole(value, "the revision"));
  if (target === "lease") return compare.lease(key, operator, leaseId(value, "the lease"));
  throw usageError(`the target must be value, version, create, mod or lease, not ${quote(target)}`);
}

function requestOf(context: Context, text: string): Op<Result> {
  const [name, ...words] = wordsOf(text);
  if (name === "get") {
    const { args, flags } = readWords(words, GET_FLAGS);
    const [range, options] = [rangeOf(args, flags), readOptionsOf(flags)];
    if (flags.countOnly) {
      const request = op.count({ ...range, revision: options.revision, serializable: options.serializable });
      return withResult(request, (count) => ({ json: { count }, print: (out) => out.line(count) }));
    }
    return withResult(op.range({ ...range, ...options }), ({ entries, count }) => ({
      json: { count, entries: entries.map((one) => entryJson(one, !flags.keysOnly)) },
      print: (out) => entryPrinter(out, flags)(entries),
    }));
  }
  if (name === "put") {
    const { args, flags } = readWords(words, PUT_FLAGS);
    if (args.length !== (flags.ignoreValue ? 1 : 2)) throw usageError("put needs a key and a value");
    const request = op.put(args[0]!, args[1] ?? "", putOptionsOf(flags));
    return withResult(request, (result) => ({ json: putJson(result), print: (out) => printPut(out, result) }));
  }
  if (name !== "del")
    throw usageError("expected get, put or del; comparisons come first, without an empty line before");
  const { args, flags } = readWords(words, DELETE_FLAGS);
  const range = rangeOf(args, flags);
  checkDeletion(context, range, flags);
  const request = op.delete(range, { previous: flags.prevKv });
  return withResult(request, (result) => ({ json: deleteJson(result), print: (out) => printDelete(out, result) }));
}

function withResult<T>({ request, decode }: Op<T>, resultOf: (value: T) => Result): Op<Result> {
  return { request, decode: (response) => resultOf(decode(response)) };
}

/** Splits a line into words. Quoted words are returned as bytes, so that they are never mistaken for flags. */
function wordsOf(text: string): (string | Uint8Array)[] {
  const words: (string | Uint8Array)[] = [];
  for (WORD.lastIndex = 0; WORD.lastIndex < text.length;) {
    const match = WORD.exec(text);
    if (match === null) throw usageError("a quote is not closed, or is not followed by a space");
    const [, double, single, bare] = match;
    words.push(bare ?? (double === undefined ? encodeUtf8(single!) : goUnquote(double)));
  }
  return words;
}

function readWords<F extends Flags>(
  words: (string | Uint8Array)[],
  table: F,
): { readonly args: (string | Uint8Array)[]; readonly flags: ValuesOf<F> } {
  const rows = Object.entries(table);
  const flags = Object.fromEntries(rows.map(([key, { initial }]) => [key, initial]));
  const args: (string | Uint8Array)[] = [];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, name, attached] = (typeof word === "string" && /^--([^=]*)(?:=(.*))?$/s.exec(word)) || [];
    if (name === undefined) args.push(word);
    else if (word === "--") args.push(...words.splice(0));
    else {
      const [key, flag] = rows.find(([one]) => flagName(one) === name) ?? [];
      if (key === undefined || flag === undefined) throw usageError(`unknown flag --${name}`);
      const value = attached ?? (flag.value === undefined ? "true" : (words.shift() ?? ""));
      flags[key] = flag.parse(typeof value === "string" ? value : (decodeUtf8(value) ?? ""), `--${name}`);
    }
  }
  if (args.length > 2) throw usageError("too many arguments: put quotes around a key or value with spaces");
  return { args, flags: flags as ValuesOf<F> };
}

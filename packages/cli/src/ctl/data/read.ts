/** `get` and `ls`. */
import type { Client, Entry, KeyRange, RangeOptions } from "@quorate/client";
import { quote } from "@quorate/flags";
import { type Command, command } from "../command.ts";
import { EXIT, usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { choice, type Flag, option, toggle, type ValuesOf, whole } from "../values.ts";
import { printDecoded } from "./decoded.ts";
import { printRecords } from "./dump-output.ts";
import { entryJson, inPages, printKeys, printPair } from "./entries.ts";
import { ALWAYS_PREFIX, RANGE_FLAGS, rangeOf } from "./range.ts";

const SORT_TARGETS = {
  key: "key",
  create: "createRevision",
  modify: "modRevision",
  version: "version",
  value: "value",
} as const;

type Numbers = "rev" | "limit" | "minModRev" | "maxModRev" | "minCreateRev" | "maxCreateRev";
type GetFlags = typeof RANGE_FLAGS &
  Record<Numbers, Flag<number | undefined>> &
  Record<"keysOnly" | "printValueOnly" | "countOnly", Flag<boolean>> &
  Record<"order" | "consistency", Flag<string | undefined>> & {
    readonly sortBy: Flag<"key" | "create" | "modify" | "version" | "value" | undefined>;
  };

const FILTER = option("N", "a bound on the keys' revisions, as in etcdctl", whole, { isHidden: true });

export const GET_FLAGS: GetFlags = {
  ...RANGE_FLAGS,
  rev: option("N", "read at this revision", whole),
  limit: option("N", "at most this many keys", whole),
  keysOnly: toggle("print only keys"),
  printValueOnly: toggle("print only values, each with a line break"),
  countOnly: toggle("print only the number of keys"),
  sortBy: choice(["key", "create", "modify", "version", "value"], "sort by"),
  order: choice(["ascend", "descend"], "direction"),
  consistency: choice(["l", "s"], "linearizable or serializable"),
  minModRev: FILTER,
  maxModRev: FILTER,
  minCreateRev: FILTER,
  maxCreateRev: FILTER,
};

/** These flags are separate from `GET_FLAGS`, because a `get` in a transaction does not accept them. */
export const DECODE_FLAGS: Record<"decode" | "showSecrets", Flag<boolean>> = {
  decode: toggle("decode Kubernetes objects, protobuf, CBOR and gzip"),
  showSecrets: toggle("with --decode, also print the data of Secrets"),
};

export const get: Command = command({
  name: "get",
  summary: "print a value or a range",
  about:
    "Prints the value of a key, and exits 1 if there is none. For a range, prints keys and values. A range is " +
    "read in pages, all at one revision.\n\n" +
    "With --decode, the first line names the format. A value of no known format is printed as text, and control " +
    "characters are escaped even in a pipe. With --json too, an entry has `format` and `decoded` instead of " +
    "`value`, in which bytes are hexadecimal and long numbers are strings.",
  args: "<key> [end]",
  flags: { ...GET_FLAGS, ...DECODE_FLAGS },
  examples: [
    "quorate get config/logo > logo.png",
    "quorate get --prefix config/ --json",
    "quorate get --decode /registry/pods/default/web",
  ],
  async run({ connect, out }, args, flags) {
    const range = rangeOf(args, flags);
    const options = { ...range, ...readOptionsOf(flags) };
    const decode = decodingPrinter(out, flags, range.key === undefined);
    const db = await connect();
    if (flags.countOnly) await printCount(out, db, range, options);
    else if (range.key === undefined && out.isJson && decode === undefined)
      await printRecords(out, jsonPages(db.list(options), !flags.keysOnly), { marksEmpty: false });
    else if (range.key === undefined) {
      const print = entryPrinter(out, flags);
      for await (const page of inPages(db.list(options))) {
        if (decode === undefined) print(page);
        else await decode(page);
        await out.flush();
      }
    } else {
      const [entry] = (await db.range(options)).entries;
      if (entry === undefined) {
        if (out.isTerminal) out.note(`There is no key ${quote(args[0]!)}. To read all that start so, add --prefix.`);
        return EXIT.no;
      }
      if (decode !== undefined) await decode([entry]);
      else if (out.isJson || flags.keysOnly || flags.printValueOnly) entryPrinter(out, flags)([entry]);
      else out.value(entry.value, true);
    }
    return 0;
  },
});

export const ls: Command = command({
  name: "ls",
  aliases: ["list"],
  summary: "list keys",
  about: "Lists all keys, or those with a prefix.",
  args: "[prefix]",
  flags: { prefix: ALWAYS_PREFIX, rev: GET_FLAGS.rev, limit: GET_FLAGS.limit },
  examples: ["quorate ls config/"],
  async run({ connect, out }, [prefix = ""], { rev, limit }) {
    const db = await connect();
    const count = await printKeys(out, db.list({ prefix, revision: rev, limit: limit || undefined, keysOnly: true }));
    if (count === 0 && out.isTerminal) out.note("There are no keys.");
  },
});

export function readOptionsOf(flags: ValuesOf<GetFlags>): RangeOptions {
  if (Number(flags.keysOnly) + Number(flags.printValueOnly) + Number(flags.countOnly) > 1)
    throw usageError("give only one of --keys-only, --print-value-only and --count-only");
  return {
    revision: flags.rev,
    serializable: flags.consistency === "s",
    limit: flags.limit || undefined,
    keysOnly: flags.keysOnly || flags.countOnly,
    sortBy: SORT_TARGETS[flags.sortBy ?? "key"],
    descending: flags.order === "descend",
    minModRevision: flags.minModRev,
    maxModRevision: flags.maxModRev,
    minCreateRevision: flags.minCreateRev,
    maxCreateRevision: flags.maxCreateRev,
  };
}

/** Returns a function that prints entries. Call that function once for each page of a result. */
export function entryPrinter(out: Output, flags: ValuesOf<GetFlags>): (entries: readonly Entry[]) => void {
  const addRows = out.pagedTable(["KEY", "VALUE"]);
  return (entries) => {
    if (out.isJson) for (const entry of entries) out.json(entryJson(entry, !flags.keysOnly));
    else if (flags.keysOnly) for (const { keyBytes } of entries) out.line(keyBytes);
    else if (flags.printValueOnly) for (const { value } of entries) out.value(value);
    else if (out.isTable) addRows(entries.map(({ keyBytes, value }) => [keyBytes, value]));
    else for (const entry of entries) printPair(out, entry);
  };
}

async function* jsonPages(entries: AsyncIterable<Entry>, hasValues: boolean): AsyncGenerator<object[], void> {
  for await (const page of inPages(entries)) yield page.map((entry) => entryJson(entry, hasValues));
}

/** Returns a function that decodes and prints entries, or undefined if --decode was not given. */
function decodingPrinter(
  out: Output,
  flags: ValuesOf<GetFlags & typeof DECODE_FLAGS>,
  isRange: boolean,
): ((entries: readonly Entry[]) => Promise<void>) | undefined {
  if (flags.showSecrets && !flags.decode) throw usageError("--show-secrets is only for --decode");
  if (!flags.decode) return undefined;
  if (flags.keysOnly || flags.countOnly || out.isHex || out.format === "fields")
    throw usageError("--decode does not go with --keys-only, --count-only, --hex or -w fields");
  const options = { hasKeys: isRange && !flags.printValueOnly, showsSecrets: flags.showSecrets };
  return (entries) => printDecoded(out, entries, options);
}

async function printCount(out: Output, db: Client, range: KeyRange, options: RangeOptions): Promise<void> {
  const count = await db.count({ ...range, revision: options.revision, serializable: options.serializable });
  out.result({ count }, count);
}

/** `put` and `del`. */
import { concatBytes } from "@quorate/base";
import type { DeleteResult, Entry, KeyRange, PutResult } from "@quorate/client";
import { quote } from "@quorate/flags";
import { type Command, type Context, command } from "../command.ts";
import { usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { counted } from "../text.ts";
import { leaseId, option, seconds, toggle } from "../values.ts";
import { entryJson, RANGE_FLAGS, rangeOf } from "./range.ts";

/** Far above any member's request limit. It stops `put KEY < /dev/zero`. */
const MAX_INPUT_BYTES = 128 * 1024 * 1024;

export const put: Command = command({
  name: "put",
  summary: "set a key",
  about: "Sets a key. Without a value, stores standard input byte for byte.",
  args: "<key> [value]",
  flags: {
    ttl: option("SECONDS", "delete the key after this time", seconds),
    lease: option("ID", "attach the key to this lease", leaseId),
    prevKv: toggle("also print the key and value that were replaced"),
    ignoreValue: toggle("keep the current value"),
    ignoreLease: toggle("keep the current lease"),
  },
  examples: ["quorate put config/mode fast", "quorate put config/logo < logo.png", "quorate put flags -- --verbose"],
  async run(context, args, { ttl, lease, prevKv, ignoreValue, ignoreLease }) {
    const [key = "", given] = args;
    if (Number(ttl !== undefined) + Number(Boolean(lease)) + Number(ignoreLease) > 1)
      throw usageError("give only one of --ttl, --lease and --ignore-lease");
    if (ignoreValue && given !== undefined) throw usageError("--ignore-value does not go with a value");
    // Node has replaced the bytes already, so storing the argument would lose them.
    if (args.some((arg) => arg.includes("\ufffd")))
      throw usageError("an argument is not UTF-8: give a binary value on standard input, and a binary key to `load`");
    const db = await context.connect();
    const value = given ?? (ignoreValue ? "" : await readInput(context, "the value"));
    const options = {
      ttl,
      lease: lease || undefined,
      previous: prevKv,
      keepValue: ignoreValue,
      keepLease: ignoreLease,
    };
    const result = await db.put(key, value, options);
    if (context.out.isJson) context.out.json(putJson(result));
    else printPut(context.out, result);
  },
});

export const del: Command = command({
  name: "del",
  aliases: ["delete", "rm"],
  summary: "delete keys",
  about: "Deletes a key or a range, and prints the number of deleted keys. For a range it asks first on a terminal.",
  args: "<key> [end]",
  flags: {
    ...RANGE_FLAGS,
    range: toggle("accepted for compatibility with etcdctl", { isHidden: true }),
    prevKv: toggle("also print the deleted keys and values"),
    yes: toggle("do not ask", { short: "y" }),
  },
  examples: ["quorate del config/mode", "quorate del --prefix jobs/ --dry-run"],
  async run(context, args, flags) {
    const { out } = context;
    const range = rangeOf(args, flags);
    const db = await context.connect();
    if (range.key === undefined && !flags.yes && context.isInteractive) {
      const count = await db.count(range);
      // Keys that appear after this count have not been confirmed.
      if (count === 0) return out.result({ deleted: 0 }, 0);
      await context.confirm(`Delete ${counted(count, "key")} ${describe(range)}?`);
    }
    const result = await db.delete(range, { previous: flags.prevKv });
    if (out.isJson) out.json(deleteJson(result));
    else printDelete(out, result);
  },
});

/** All of standard input. `what` tells a person at a terminal what to type. */
export async function readInput(context: Context, what: string): Promise<Uint8Array> {
  if (context.isInteractive) context.out.note(`Type ${what}, then Ctrl-D.`);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of context.input()) {
    size += chunk.length;
    if (size > MAX_INPUT_BYTES) throw usageError("standard input is longer than 128 MiB");
    chunks.push(chunk);
  }
  return concatBytes(chunks);
}

export function putJson({ revision, previous }: PutResult): object {
  return { revision, previous: previous && entryJson(previous) };
}

export function deleteJson({ revision, deleted, previous }: DeleteResult): object {
  return { revision, deleted, previous: previous.length === 0 ? undefined : previous.map((one) => entryJson(one)) };
}

export function printPut(out: Output, { previous }: PutResult): void {
  out.line("OK");
  if (previous !== undefined) printPair(out, previous);
}

export function printDelete(out: Output, { deleted, previous }: DeleteResult): void {
  out.line(deleted);
  for (const entry of previous) printPair(out, entry);
}

/** As etcdctl prints an entry. */
export function printPair(out: Output, { keyBytes, value }: Entry): void {
  out.line(keyBytes);
  out.value(value);
}

function describe({ prefix, from, to }: KeyRange): string {
  if ((prefix ?? from) === "" && to === undefined) return "(the whole keyspace)";
  if (prefix !== undefined) return `with the prefix ${quote(String(prefix))}`;
  return `from ${quote(String(from))} ${to === undefined ? "on" : `up to ${quote(String(to))}`}`;
}

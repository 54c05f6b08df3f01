/** The `put` and `del` commands. */
import { ChunkQueue } from "@quorate/base";
import type { DeleteResult, KeyRange, PutOptions, PutResult } from "@quorate/client";
import { quote } from "@quorate/flags";
import { type Command, type Context, command } from "../command.ts";
import { usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { counted } from "../text.ts";
import { type Flag, leaseId, option, seconds, toggle, type ValuesOf } from "../values.ts";
import { entryJson, printKeys, printPair } from "./entries.ts";
import { checkRangeStart, RANGE_FLAGS, rangeOf } from "./range.ts";

/**
 * The largest value that is read from standard input. Without a limit, `put KEY < /dev/zero` would exhaust the memory.
 * The limit is far above any member's request limit.
 */
const MAX_INPUT_BYTES = 128 * 1024 * 1024;

type PutFlags = Record<"prevKv" | "ignoreValue" | "ignoreLease", Flag<boolean>> & {
  readonly lease: Flag<bigint | undefined>;
};

export const PUT_FLAGS: PutFlags = {
  lease: option("ID", "attach the key to this lease", leaseId),
  prevKv: toggle("also print the key and value that were replaced"),
  ignoreValue: toggle("keep the current value"),
  ignoreLease: toggle("keep the current lease"),
};

export const DELETE_FLAGS: typeof RANGE_FLAGS & Record<"range" | "prevKv" | "yes", Flag<boolean>> = {
  ...RANGE_FLAGS,
  range: toggle("all keys from the key up to the end, which is not included"),
  prevKv: toggle("also print the deleted keys and values"),
  yes: toggle("do not ask, and allow an empty prefix or start", { short: "y" }),
};

export const put: Command = command({
  name: "put",
  summary: "set a key",
  about:
    "Sets a key. Without a value, stores standard input byte for byte. Empty input is refused; give an empty " +
    "argument to store an empty value.",
  args: "<key> [value]",
  flags: { ttl: option("SECONDS", "delete the key after this time", seconds), ...PUT_FLAGS },
  examples: ["quorate put config/mode fast", "quorate put config/logo < logo.png", "quorate put flags -- --verbose"],
  async run(context, args, flags) {
    const { ttl, lease, ignoreValue, ignoreLease } = flags;
    const [key = "", given] = args;
    if (Number(ttl !== undefined) + Number(Boolean(lease)) + Number(ignoreLease) > 1)
      throw usageError("give only one of --ttl, --lease and --ignore-lease");
    if (ignoreValue && given !== undefined) throw usageError("--ignore-value does not go with a value");
    const db = await context.connect();
    const value = given ?? (ignoreValue ? "" : await readValue(context));
    const result = await db.put(key, value, { ...putOptionsOf(flags), ttl });
    if (context.out.isJson) context.out.json(putJson(result));
    else printPut(context.out, result);
  },
});

export const del: Command = command({
  name: "del",
  aliases: ["delete", "rm"],
  summary: "delete keys",
  about:
    "Deletes a key or a range, and prints the number of deleted keys. For a range it asks first on a terminal. In a " +
    "script, the whole keyspace needs --yes, and two arguments need --range or --yes.",
  args: "<key> [end]",
  flags: {
    ...DELETE_FLAGS,
    dryRun: toggle("only list the keys that would be deleted"),
  },
  examples: ["quorate del config/mode", "quorate del --prefix jobs/ --dry-run"],
  async run(context, args, flags) {
    const { out } = context;
    const range = rangeOf(args, flags);
    if (!flags.dryRun && !context.isInteractive) checkDeletion(context, range, flags);
    const db = await context.connect();
    if (flags.dryRun) {
      const count = await printKeys(out, db.list({ ...range, keysOnly: true }));
      await out.flush();
      return out.note(`Would delete ${counted(count, "key")}.`);
    }
    if (range.key === undefined && !flags.yes && context.isInteractive) {
      const count = await db.count(range);
      // An empty range needs no confirmation. Skip the deletion too: another client may have just created keys in the
      // range, and the user has not agreed to delete them.
      if (count === 0) return out.result({ deleted: 0 }, 0);
      await context.confirm(`Delete ${counted(count, "key")} ${describe(range)}?`);
    }
    const result = await db.delete(range, { previous: flags.prevKv });
    if (out.isJson) out.json(deleteJson(result));
    else printDelete(out, result);
  },
});

/** Refuses a deletion that is probably wider than was meant. It is for when nobody can be asked. */
export function checkDeletion(context: Context, range: KeyRange, flags: ValuesOf<typeof DELETE_FLAGS>): void {
  checkRangeStart(context, range, flags);
  if (range.to === undefined || flags.range || flags.yes || context.isNamedEtcdctl) return;
  throw usageError("two arguments delete every key from the first up to the second; if you mean that, add --range");
}

export function putOptionsOf({ lease, prevKv, ignoreValue, ignoreLease }: ValuesOf<PutFlags>): PutOptions {
  return { lease: lease || undefined, previous: prevKv, keepValue: ignoreValue, keepLease: ignoreLease };
}

export async function readValue(context: Context): Promise<Uint8Array> {
  if (context.isInteractive) context.out.note("Type the value, then Ctrl-D.");
  const chunks = new ChunkQueue();
  for await (const chunk of context.input()) {
    if (chunks.byteLength + chunk.length > MAX_INPUT_BYTES) throw usageError("standard input is longer than 128 MiB");
    chunks.push(chunk);
  }
  // This is usually a mistake, such as `put KEY $VALUE` in a script where the variable is unset.
  if (chunks.byteLength === 0)
    throw usageError('there is no value, and standard input is empty; for an empty value, give ""');
  return chunks.takeAll();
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

function describe({ prefix, from, to }: KeyRange): string {
  if ((prefix ?? from) === "" && to === undefined) return "(the whole keyspace)";
  if (prefix !== undefined) return `with the prefix ${quote(String(prefix))}`;
  return `from ${quote(String(from))} ${to === undefined ? "on" : `up to ${quote(String(to))}`}`;
}

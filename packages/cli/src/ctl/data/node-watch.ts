/** The `watch` command, which prints changes and can run a program for each of them. */
import type { ClientError, WatchEvent } from "@quorate/client";
import { type Command, command } from "../command.ts";
import { usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { type Flag, option, toggle, whole } from "../values.ts";
import { type Change, changeJson, changeOf, changeTable, printPair } from "./entries.ts";
import { goQuote } from "./go-string.ts";
import { runProgram } from "./node-program.ts";
import { RANGE_FLAGS, rangeOf } from "./range.ts";

/**
 * The longest key or value that is passed in an environment variable. Linux limits a variable to 128 KiB, and quoting
 * can turn each byte into four characters.
 */
const MAX_VARIABLE_BYTES = 30_000;

export const WATCH_FLAGS: typeof RANGE_FLAGS &
  Record<"prevKv" | "progressNotify", Flag<boolean>> & { readonly rev: Flag<number | undefined> } = {
  ...RANGE_FLAGS,
  rev: option("N", "start at this revision", whole),
  prevKv: toggle("also print the previous value"),
  progressNotify: toggle("print the current revision while idle"),
};

export const watch: Command = command({
  name: "watch",
  summary: "follow changes",
  about:
    "Prints every change of a key or a range once and in order, also when members fail. A program after -- runs " +
    "for each change, with the value on standard input and etcdctl's ETCD_WATCH_* variables. Those are KEY, " +
    "VALUE, EVENT_TYPE and REVISION, quoted as by etcdctl.",
  // The key is optional here, because it may come from an environment variable, as in etcdctl.
  args: "[key] [end] [program...]",
  flags: { ...WATCH_FLAGS, initial: toggle("begin with the current values") },
  examples: ["quorate watch --prefix config/ --json", "quorate watch config/nginx -- nginx -s reload"],
  async run(context, args, flags) {
    const { out } = context;
    // The first argument is always the key, even after `--`, as in `watch -- -key`.
    const keys = args.slice(0, Math.max(1, args.length - context.argsAfterDashes));
    const program = args.slice(keys.length);
    if (keys.length > 2) throw usageError("too many arguments: put -- before a program");
    const { initial, rev, prevKv } = flags;
    if (initial && rev !== undefined)
      throw usageError("--initial begins with the current values, so it takes no --rev");
    const range = rangeOf(keys, flags);
    const db = await context.connect({ follow: true });
    const signal = program.length > 0 ? context.interruption() : undefined;
    const options = { initial, fromRevision: rev, previous: prevKv, signal, onStatus: statusReporter(out) };
    const print = changePrinter(out, prevKv);
    for await (const { events, revision } of db.watch({ ...range, ...options }).batches()) {
      if (events.length === 0 && flags.progressNotify)
        out.result({ type: "progress", revision }, `progress notify: ${revision}`);
      if (program.length === 0) print(events.map(changeOf));
      else
        for (const event of events) {
          signal?.throwIfAborted();
          print([changeOf(event)]);
          await out.flush();
          const exitCode = await runProgram(program, { env: variablesOf(event), input: event.value });
          if (exitCode === 0) continue;
          out.note(`The watch ends at revision ${event.modRevision}, because the program exited with ${exitCode}.`);
          return exitCode;
        }
      await out.flush();
    }
    throw signal?.reason;
  },
});

export function statusReporter(out: Output): (interruption: ClientError | undefined) => void {
  let state: "new" | "watching" | "interrupted" = "new";
  return (interruption) => {
    if (interruption !== undefined) {
      if (state !== "interrupted") out.note(`The watch is interrupted, and will resume: ${interruption.message}`);
    } else if (state === "interrupted") out.note("The watch has resumed.");
    else if (state === "new" && out.isTerminal) out.note("Watching; Ctrl-C stops.");
    state = interruption === undefined ? "watching" : "interrupted";
  };
}

function changePrinter(out: Output, hasPrevious: boolean): (changes: readonly Change[]) => void {
  if (out.isTable) return changeTable(out, hasPrevious);
  return (changes) => {
    for (const change of changes) {
      if (out.isJson) out.json(changeJson(change));
      else {
        out.line(change.type.toUpperCase());
        if (change.previous !== undefined) printPair(out, change.previous);
        printPair(out, change.entry);
      }
    }
  };
}

/**
 * Returns the ETCD_WATCH_* variables of an event, quoted as in etcdctl. A key or value that is too long is left out.
 */
export function variablesOf(
  { type, keyBytes, value, modRevision }: WatchEvent,
  quote: (bytes: Uint8Array) => string = goQuote,
): Record<string, string | undefined> {
  const quoted = (bytes: Uint8Array): string | undefined =>
    bytes.length > MAX_VARIABLE_BYTES ? undefined : quote(bytes);
  return {
    ETCD_WATCH_REVISION: String(modRevision),
    ETCD_WATCH_EVENT_TYPE: `"${type.toUpperCase()}"`,
    ETCD_WATCH_KEY: quoted(keyBytes),
    ETCD_WATCH_VALUE: quoted(value),
  };
}

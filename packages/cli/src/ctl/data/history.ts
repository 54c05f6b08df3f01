/** `history`: the past changes of keys, read by a watch that ends at the current revision. */
import type { Client, KeyRange } from "@quorate/client";
import { type Command, command } from "../command.ts";
import { EXIT, Failure, hasCode } from "../failure.ts";
import { option, whole } from "../values.ts";
import { type Change, changeJson, changeOf, changeTable, inPages } from "./entries.ts";
import { RANGE_FLAGS, rangeOf } from "./range.ts";

/** Longer than the 100 ms between the rounds in which etcd sends past events. */
const PROGRESS_INTERVAL_MS = 150;
const DEFAULT_TIMEOUT_MS = 60_000;

type Span = { readonly from: number; readonly to: number; readonly timeoutMs: number };

export const history: Command = command({
  name: "history",
  summary: "print past changes",
  about:
    "Prints the changes of a key or a range since the last compaction, oldest first, and exits 1 if there are none.",
  args: "<key> [end]",
  flags: { ...RANGE_FLAGS, rev: option("N", "start at this revision", whole) },
  examples: ["quorate history config/mode"],
  async run({ connect, out, timeoutMs = DEFAULT_TIMEOUT_MS }, args, flags) {
    const range = rangeOf(args, flags);
    const db = await connect();
    const { revision, entries } = await db.range({ ...range, limit: 1, keysOnly: true });
    const to = (range.key === undefined ? undefined : entries[0]?.modRevision) ?? revision;
    const addRows = changeTable(out, false);
    let count = 0;
    const print = async (changes: readonly Change[]): Promise<void> => {
      count += changes.length;
      if (out.isJson) for (const change of changes) out.json(changeJson(change));
      else addRows(changes);
      await out.flush();
    };
    const from = flags.rev || 1;
    try {
      for await (const changes of changesIn(db, range, { from, to, timeoutMs })) await print(changes);
    } catch (error) {
      if (!hasCode(error, "Compacted") || error.compactRevision === undefined || count > 0) throw error;
      const oldest = error.compactRevision;
      out.note(`The history before revision ${oldest} has been compacted.`);
      // What the compaction has kept: the last put of each key that existed then.
      for await (const page of inPages(db.list({ ...range, revision: oldest }))) {
        const kept = page.filter(({ modRevision }) => modRevision >= from);
        await print(kept.map((entry) => ({ type: "put", entry, previous: undefined })));
      }
      for await (const changes of changesIn(db, range, { from: oldest + 1, to, timeoutMs })) await print(changes);
    }
    if (count === 0 && out.isTerminal) out.note("There are no changes.");
    return count === 0 ? EXIT.no : 0;
  },
});

async function* changesIn(db: Client, range: KeyRange, { from, to, timeoutMs }: Span): AsyncGenerator<Change[], void> {
  if (from > to) return;
  const watch = db.watch({ ...range, fromRevision: from, progressIntervalMs: PROGRESS_INTERVAL_MS });
  // A watch waits through any outage, and etcd's gRPC proxy never reports progress.
  let timer = setTimeout(() => watch.close(), timeoutMs);
  try {
    for await (const { events, revision } of watch.batches()) {
      clearTimeout(timer);
      yield events.filter(({ modRevision }) => modRevision <= to).map(changeOf);
      if (revision >= to) return;
      timer = setTimeout(() => watch.close(), timeoutMs);
    }
  } finally {
    clearTimeout(timer);
  }
  const problem = `the history may be incomplete: no response within ${timeoutMs / 1000} s`;
  throw new Failure(`${problem}\nRaise --command-timeout, or connect to a member directly.`, EXIT.unavailable);
}

/** `history`: prints the past changes of keys. */
import { readHistory } from "@quorate/client";
import { type Command, command } from "../command.ts";
import { EXIT, Failure } from "../failure.ts";
import { option, whole } from "../values.ts";
import { type Change, changeJson, changeOf, changeTable, inPages } from "./entries.ts";
import { RANGE_FLAGS, rangeOf } from "./range.ts";

const DEFAULT_TIMEOUT_MS = 60_000;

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
    const isComplete = await readHistory(db, {
      range,
      from,
      to,
      timeoutMs,
      silenceMs: timeoutMs,
      onEvents: (events) => print(events.map(changeOf)),
      async onCompacted(oldest, kept) {
        out.note(`The versions before revision ${oldest} have been compacted.`);
        for await (const page of inPages(kept)) {
          const wanted = page.filter(({ modRevision }) => modRevision >= from);
          await print(wanted.map((entry) => ({ type: "put", entry, previous: undefined })));
        }
      },
    });
    if (!isComplete) {
      const problem = `the list of versions may be incomplete: no response within ${timeoutMs / 1000} s`;
      throw new Failure(`${problem}\nRaise --command-timeout, or connect to a member directly.`, EXIT.unavailable);
    }
    if (count === 0 && out.isTerminal) out.note("There are no changes.");
    return count === 0 ? EXIT.no : 0;
  },
});

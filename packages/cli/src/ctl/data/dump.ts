/** The `dump` command, which writes keys as JSON Lines. */
import { dumpRecordsOf, FAILED_DUMP } from "@quorate/client";
import { encodeUtf8 } from "@quorate/proto";
import { type Command, command } from "../command.ts";
import { counted } from "../text.ts";
import { toggle } from "../values.ts";
import { printRecords } from "./dump-output.ts";
import { inPages } from "./entries.ts";
import { ALWAYS_PREFIX } from "./range.ts";
import { GET_FLAGS } from "./read.ts";

export const dump: Command = command({
  name: "dump",
  summary: "write keys as JSON Lines",
  failureLine: JSON.stringify(FAILED_DUMP),
  about:
    "Writes all keys, or those with a prefix, as they are at one revision. A key with a lease is written with that " +
    "lease's ID and TTL. If the dump fails, it ends with a line that `load` refuses. Users and old revisions are left " +
    "out: for a backup, use `quorate snapshot save`.",
  args: "[prefix]",
  flags: { prefix: ALWAYS_PREFIX, rev: GET_FLAGS.rev, stripPrefix: toggle("write the keys without the prefix") },
  examples: ["quorate dump config/ > config.jsonl"],
  async run({ connect, out }, [prefix = ""], { rev, stripPrefix }) {
    const stripped = stripPrefix ? encodeUtf8(prefix).length : 0;
    let count = 0;
    async function* pages(): AsyncGenerator<object[], void> {
      const db = await connect();
      for await (const page of inPages(db.list({ prefix, revision: rev }))) {
        yield await dumpRecordsOf(db, page, stripped);
        count += page.length;
        out.progress(`dumped ${counted(count, "key")}`);
      }
    }
    await printRecords(out, pages(), { marksEmpty: true });
    out.hint(`Dumped ${counted(count, "key")}.`);
  },
});

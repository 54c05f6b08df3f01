/** Merges audit logs by time, and prints the records that match. It holds one chunk of each file. */
import { once } from "node:events";
import { resolve } from "node:path";
import { printable } from "@quorate/flags";
import type { SearchCommand } from "./command.ts";
import { LogFile } from "./node-log-file.ts";
import { formatRecord } from "./record-text.ts";
import { Search } from "./search.ts";

export async function searchLogs({ files: paths, query, isJson }: SearchCommand): Promise<void> {
  const { stdout, stderr } = process;
  const files = distinct(paths).map((path) => new LogFile(path));
  const search = new Search(query);
  const waiting: LogFile[] = [];
  for (const file of files) {
    await file.fill();
    insert(waiting, file);
  }
  let text = "";
  for (let file = waiting.pop(); file?.next !== undefined; file = waiting.pop()) {
    const { record, line } = file.next;
    const keys = search.match(record);
    if (keys !== undefined) text += `${isJson ? printable(line) : formatRecord(record, keys)}\n`;
    file.drop();
    if (file.next === undefined) {
      if (text !== "" && !stdout.write(text)) await once(stdout, "drain");
      text = "";
      await file.fill();
    }
    insert(waiting, file);
  }
  const notes = files.flatMap(({ note }) => note ?? []);
  if (search.undecidedRevocations > 0) {
    notes.push(
      `${search.undecidedRevocations} revocations or expiries do not list all keys of their leases. ` +
        "Only an earlier put of the key could tell its lease, and these files have none",
    );
  }
  for (const note of notes) stderr.write(`Warning: ${printable(note)}\n`);
}

/** Patterns may overlap, and a rotated file exists twice while it is being compressed. */
function distinct(paths: readonly string[]): string[] {
  const byPath = new Map(paths.map((path) => [resolve(path), path]));
  return [...byPath]
    .filter(([full]) => !full.endsWith(".gz") || !byPath.has(full.slice(0, -3)))
    .map(([, path]) => path);
}

/** Keeps the file with the earliest record last. A file that has ended is left out. */
function insert(waiting: LogFile[], file: LogFile): void {
  const record = file.next?.record;
  if (record === undefined) return;
  let at = waiting.length;
  for (; at > 0; at--) {
    const other = waiting[at - 1]?.next?.record ?? record;
    // Within a millisecond, the revision gives the order of writes.
    if (other.time === record.time ? (other.revision ?? 0) >= (record.revision ?? 0) : other.time > record.time) break;
  }
  waiting.splice(at, 0, file);
}

/** Merges audit logs by time, and prints the matching records. Only one chunk of each file is in memory at a time. */
import { once } from "node:events";
import { printable } from "@quorate/flags";
import type { SearchCommand } from "./command.ts";
import { Coverage } from "./coverage.ts";
import { type Entry, LogFile } from "./node-log-file.ts";
import { mayBeIncomplete, withRotated } from "./node-rotated-files.ts";
import { formatRecord } from "./record-text.ts";
import { type Match, Search } from "./search.ts";

/**
 * Prints the matching records, and then the gaps in the logs.
 * @throws if a file cannot be read to its end. The records of the other files are printed first.
 */
export async function searchLogs({ files: given, query, isJson }: SearchCommand): Promise<void> {
  const { stdout, stderr } = process;
  const paths = withRotated(given);
  const files = paths.map((path) => new LogFile(path));
  const search = new Search(query);
  const coverage = new Coverage();
  await printMerged(files, (entry) => {
    const match = coverage.add(entry.record) ? search.match(entry.record) : undefined;
    return match === undefined ? "" : lineOf(entry, match, isJson);
  });
  for (const record of coverage.gaps(query))
    stdout.write(lineOf({ record, line: JSON.stringify(record) }, { keys: [] }, isJson));
  for (const warning of warningsOf(files, search)) stderr.write(`Warning: ${printable(warning)}\n`);
  for (const note of coverage.notes(query)) stderr.write(`Note: ${printable(note)}\n`);
  const failures = files.flatMap(({ path, failure }) => (mayBeIncomplete(path, paths) ? [] : (failure ?? [])));
  if (failures.length > 0) throw new Error(failures.join("; "));
}

async function printMerged(files: readonly LogFile[], textOf: (entry: Entry) => string): Promise<void> {
  const { stdout } = process;
  const waiting: LogFile[] = [];
  for (const file of files) {
    await file.fill();
    insert(waiting, file);
  }
  let text = "";
  for (let file = waiting.pop(); file?.next !== undefined; file = waiting.pop()) {
    text += textOf(file.next);
    file.drop();
    if (file.next === undefined) {
      if (text !== "" && !stdout.write(text)) await once(stdout, "drain");
      text = "";
      await file.fill();
    }
    insert(waiting, file);
  }
}

function lineOf({ record, line }: Entry, match: Match, isJson: boolean): string {
  if (!isJson) return `${formatRecord(record, match)}\n`;
  return `${printable(match.maybe === undefined ? line : JSON.stringify({ ...record, maybe: match.maybe }))}\n`;
}

function warningsOf(files: readonly LogFile[], { undecidedRevocations }: Search): string[] {
  const warnings = files.flatMap(({ note }) => note ?? []);
  if (undecidedRevocations > 0) {
    warnings.push(
      `${undecidedRevocations} revocations or expiries do not list all keys of their leases. ` +
        "Only an earlier put of the key could tell its lease, and these files have none",
    );
  }
  return warnings;
}

/**
 * Inserts a file into `waiting`, unless the file has ended. `waiting` is sorted by the time of each file's next record,
 * in descending order.
 */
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

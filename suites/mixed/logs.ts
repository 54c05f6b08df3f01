/** Reads members' logs: whether one panicked, and which snapshots went from one side to the other. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Side } from "./lines.ts";

export type MemberLog = { readonly name: string; readonly side: Side; readonly text: string };

/** As the system names them: m1.etcd.log */
const LOG_NAME = /^(.+)\.(etcd|quorate)\.log$/;
const FATAL = /^(?:panic: |fatal error: |goroutine \d+ \[running\]).*|^.*"level":"(?:panic|dpanic|fatal)".*$/m;
/** A snapshot has the same index where it is sent and where it is received. */
const SENT = /sending database snapshot(?: at index (\d+)|".*?"snapshot-index":(\d+))/g;
const RECEIVED =
  /applying snapshot at index (\d+)|received and saved database snapshot".*?"incoming-snapshot-index":(\d+)/g;

export function readLogs(folder: string): MemberLog[] {
  return readdirSync(folder).flatMap((file) => {
    const [, name, side] = LOG_NAME.exec(file) ?? [];
    if (name === undefined) return [];
    return [{ name, side: side as Side, text: readFileSync(join(folder, file), "utf8") }];
  });
}

/** The first panic or fatal line of each log. */
export function findPanics(logs: readonly MemberLog[]): string[] {
  return logs.flatMap(({ name, side, text }) => {
    const found = FATAL.exec(text)?.[0];
    return found === undefined ? [] : [`${name} (${side}): ${found}`];
  });
}

/** Snapshots that a side sent to the other one. */
export function countSnapshots(logs: readonly MemberLog[]): Record<Side, number> {
  const senders = new Map<string, Side>();
  for (const { side, text } of logs) for (const index of indexesIn(text, SENT)) senders.set(index, side);
  const counts = { etcd: 0, quorate: 0 };
  for (const { side, text } of logs) {
    for (const index of indexesIn(text, RECEIVED)) {
      const sender = senders.get(index);
      if (sender !== undefined && sender !== side) counts[sender]++;
    }
  }
  return counts;
}

function indexesIn(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, a, b]) => a ?? b ?? "");
}

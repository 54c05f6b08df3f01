/** Reads and writes `member/history.json`, which says what history a data directory holds. */
import { randomBytes } from "node:crypto";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { hasCode, type Logger, silentLogger } from "@quorate/base";
import { formatHistoryFile, type HistoryRecord, LEARNING, parseHistoryFile, UNMARKED } from "@quorate/control";
import { type DataDir, renameDurably } from "@quorate/storage";

export function historyPath({ snap }: DataDir): string {
  return join(dirname(snap), "history.json");
}

/** A damaged record does not stop the start: the member takes the ID from its peers again. */
export async function readHistoryRecord(dir: DataDir, logger: Pick<Logger, "warn">): Promise<HistoryRecord> {
  const path = historyPath(dir);
  const text = await readFile(path, "utf8").catch((error: unknown) => (hasCode(error, "ENOENT") ? undefined : ""));
  if (text === undefined) return UNMARKED;
  const record = parseHistoryFile(text);
  if (record === undefined) logger.warn(`${path} is damaged: taking the history ID from the other members`);
  return record ?? LEARNING;
}

/** Replaces the record atomically and durably. */
export async function writeHistoryRecord(dir: DataDir, record: HistoryRecord): Promise<void> {
  const path = historyPath(dir);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFile(`${path}.tmp`, formatHistoryFile(record), { mode: 0o600 });
  await renameDurably(`${path}.tmp`, path, dirname(path));
}

export function newHistoryId(): bigint {
  return randomBytes(8).readBigUInt64BE() || 1n;
}

/** etcd ignores the file, and a member that comes back from etcd needs it. */
export async function copyHistoryRecord(from: DataDir, to: DataDir): Promise<void> {
  const record = await readHistoryRecord(from, silentLogger);
  if (record.kind !== "unmarked") await writeHistoryRecord(to, record);
}

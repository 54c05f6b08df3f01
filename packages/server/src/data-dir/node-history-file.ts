/**
 * Reads and writes `member/history.json`, which says which history the data belongs to. A history is the life of a
 * cluster since its last bootstrap, restore or --force-new-cluster.
 *
 * A separate WAL directory gets a copy of the file once the history has an ID. The WAL may be on another volume, and
 * the copy lets a start check that both directories belong together.
 */
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type Logger, StartError, silentLogger } from "@quorate/base";
import {
  describeHistory,
  formatHistoryFile,
  type HistoryRecord,
  LEARNING,
  parseHistoryFile,
  UNMARKED,
} from "@quorate/control";
import { replaceFile } from "@quorate/files";
import { type DataDir, dataDir } from "@quorate/storage";
import { readRecordFile, textAfterFailure } from "./node-record-file.ts";

const NAME = "history.json";

/**
 * Reads `history.json`. A damaged file does not stop the start: the member gets the history ID from its peers again.
 */
export async function readHistoryRecord(dir: DataDir, logger: Pick<Logger, "warn">): Promise<HistoryRecord> {
  const records = await Promise.all(pathsOf(dir).map((path) => readRecord(path, logger)));
  return records.find(({ kind }) => kind === "known") ?? records[0] ?? UNMARKED;
}

/** @throws StartError `OtherHistory` if a separate WAL directory does not belong to the data directory. */
export async function checkWalHistory(dir: DataDir): Promise<void> {
  const [data, wal] = await Promise.all(pathsOf(dir).map((path) => readRecord(path, silentLogger)));
  if (data === undefined || wal?.kind !== "known") return;
  if (data.kind !== "new" && (data.kind !== "known" || data.id === wal.id)) return;
  throw new StartError(
    "OtherHistory",
    `${dir.root} holds ${describeHistory(data)}, but ${dir.wal} holds ${describeHistory(wal)}; ` +
      "keep both, and start the member with a --data-dir and a --wal-dir of the same history",
  );
}

/** Lists the copies of `history.json` that have an ID. Only a member that has been part of a cluster writes one. */
export function filesOfKnownHistory(dir: DataDir): string[] {
  return pathsOf(dir).filter((path) => parseHistoryFile(readRecordFile(path) ?? "")?.kind === "known");
}

/** Writes `history.json` atomically and durably. */
export async function writeHistoryRecord(dir: DataDir, record: HistoryRecord): Promise<void> {
  for (const path of pathsOf(dir).slice(0, record.kind === "known" ? 2 : 1))
    await replaceFile(path, formatHistoryFile(record), 0o600);
}

/** Removes `history.json`. Call this only for a directory without data. */
export function removeHistoryRecord(dir: DataDir): void {
  for (const path of pathsOf(dir)) rmSync(path, { force: true });
}

/**
 * Copies `history.json` to another directory. etcd ignores the file, but Quorate needs it if the member migrates back.
 */
export async function copyHistoryRecord(from: DataDir, to: DataDir): Promise<void> {
  const record = await readHistoryRecord(from, silentLogger);
  if (record.kind !== "unmarked") await writeHistoryRecord(to, record);
}

export function newHistoryId(): bigint {
  return randomBytes(8).readBigUInt64BE() || 1n;
}

function pathsOf({ root, wal }: DataDir): string[] {
  const own = join(root, "member", NAME);
  return wal === dataDir(root).wal ? [own] : [own, join(wal, NAME)];
}

async function readRecord(path: string, logger: Pick<Logger, "warn">): Promise<HistoryRecord> {
  const text = await readFile(path, "utf8").catch((error: unknown) => textAfterFailure(path, error));
  if (text === undefined) return UNMARKED;
  const record = parseHistoryFile(text);
  if (record === undefined) logger.warn(`${path} is damaged: taking the history ID from the other members`);
  return record ?? LEARNING;
}

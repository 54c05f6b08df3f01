/**
 * Maintains the marker file `member/forced-index`, which exists only if the latest start had --force-new-cluster. The
 * marker lets the next start notice that an operator forgot to remove the flag. It has a log index, and then the inode
 * number of the folder `member`, which tells the directory from most copies of it.
 */
import { statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { messageOf } from "@quorate/base";
import { replaceFile, syncPath } from "@quorate/files";
import type { DataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { readRecordFile } from "./node-record-file.ts";

/**
 * Records in `member/forced-index` whether this start had --force-new-cluster.
 * @param forcedIndex the log's last index after forcing, 0 if the flag was ignored, or undefined without the flag.
 */
export async function recordStart(
  dir: DataDir,
  forcedIndex: number | undefined,
  logger: StructuredLogger,
): Promise<void> {
  try {
    if (forcedIndex !== undefined) return await replaceFile(pathOf(dir), markerOf(dir, forcedIndex), 0o600);
    if (readForcedIndex(dir) === undefined) return;
    await rm(pathOf(dir));
    await syncPath(`${dir.root}/member`);
  } catch (error) {
    logger.warn("cannot record whether --force-new-cluster is set", { error: messageOf(error) });
  }
}

/** Returns undefined if the previous start did not have the flag. */
export function readForcedIndex(dir: DataDir): number | undefined {
  const index = Number.parseInt(readRecordFile(pathOf(dir)) ?? "", 10);
  return Number.isNaN(index) ? undefined : index;
}

/** Whether the previous start had the flag, and ran in this very directory. A copy may lack later writes. */
export function wasForcedHere(dir: DataDir): boolean {
  const index = readForcedIndex(dir);
  return index !== undefined && readRecordFile(pathOf(dir)) === markerOf(dir, index);
}

function markerOf({ root }: DataDir, index: number): string {
  return `${index} ${statSync(`${root}/member`, { bigint: true }).ino}\n`;
}

function pathOf({ root }: DataDir): string {
  return `${root}/member/forced-index`;
}

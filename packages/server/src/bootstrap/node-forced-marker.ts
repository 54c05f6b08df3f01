/**
 * Maintains the marker file `member/forced-index`, which exists only if the latest start had --force-new-cluster. The
 * marker lets the next start notice that an operator forgot to remove the flag.
 */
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
    if (forcedIndex === readForcedIndex(dir)) return;
    if (forcedIndex !== undefined) return await replaceFile(pathOf(dir), `${forcedIndex}\n`, 0o600);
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

function pathOf({ root }: DataDir): string {
  return `${root}/member/forced-index`;
}

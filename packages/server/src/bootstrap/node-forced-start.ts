/**
 * Runs control's check of --force-new-cluster on a data directory, without changing it. Owns `member/forced-index`,
 * which exists while the latest start had the flag, and so tells a flag that was left in place from a new one.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { messageOf, StartError, silentLogger } from "@quorate/base";
import { checkForcedStart, IGNORE_QUORUM_FLAG } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { decodeWalMetadata } from "@quorate/proto";
import { createNodeDisk, type DataDir, readStoredLog } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import { findEtcdBackend } from "../etcd-backend/node-etcd-data.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import { readHistoryRecord } from "./node-history-file.ts";

/** For a locked directory that has a log. @throws StartError `BadCluster`, `BadData` */
export async function verifyForcedStart(options: Config, dir: DataDir, client: PeerClient): Promise<void> {
  if (options.forceNewClusterIgnoreQuorum) return;
  const log = readLog(dir);
  const { nodeId: memberId, clusterId } = decodeWalMetadata(log.metadata);
  const label = { clusterId, memberId, history: await readHistoryRecord(dir, silentLogger) };
  const otherUrls = [
    ...(findEtcdBackend(dir)?.members ?? []).flatMap(({ id, peerUrls }) => (id === memberId ? [] : peerUrls)),
    ...[...options.initialCluster].flatMap(([name, urls]) => (name === options.name ? [] : textsOf(urls))),
  ];
  const start = { label, log, otherUrls, forcedIndex: readForcedIndex(dir) };
  const refusal = await new Promise<StartError | undefined>((done) => checkForcedStart(start, client.get, done));
  if (refusal !== undefined) throw refusal;
}

/** Call once a process has started its member. @param forcedIndex The end of its log; undefined without the flag. */
export function recordStart(dir: DataDir, forcedIndex: number | undefined, logger: StructuredLogger): void {
  if (forcedIndex === readForcedIndex(dir)) return;
  try {
    if (forcedIndex === undefined) rmSync(pathOf(dir));
    else writeFileSync(pathOf(dir), `${forcedIndex}\n`, { mode: 0o600, flush: true });
    createNodeDisk().syncDir(`${dir.root}/member`);
  } catch (error) {
    logger.warn("cannot record whether --force-new-cluster is set", { error: messageOf(error) });
  }
}

/** This reads old segments too, which a start does not need. */
function readLog(dir: DataDir): ReturnType<typeof readStoredLog> {
  try {
    return readStoredLog(dir);
  } catch (error) {
    const advice = `--force-new-cluster cannot check that the quorum is lost; ${IGNORE_QUORUM_FLAG} skips the check`;
    throw new StartError("BadData", `${messageOf(error)}; ${advice}`, error);
  }
}

function readForcedIndex(dir: DataDir): number | undefined {
  try {
    return Number.parseInt(readFileSync(pathOf(dir), "latin1"), 10) || undefined;
  } catch {
    return undefined;
  }
}

function pathOf({ root }: DataDir): string {
  return `${root}/member/forced-index`;
}

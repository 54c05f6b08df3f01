/**
 * Asks a starting member's peers whether the member has lost data, or has data from before a restore of the cluster.
 * The checks themselves are in the `control` package.
 */
import { readdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import type { StartError } from "@quorate/base";
import {
  checkFirstStart,
  checkHistory,
  checkRestart,
  type HistoryLabel,
  isBlankLog,
  type LostDiskDeps,
} from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import type { DataDir } from "@quorate/storage";
import { hasSnapshots } from "../data-dir/node-data-checks.ts";
import { removeHistoryRecord } from "../data-dir/node-history-file.ts";
import { removeUncleanStops } from "../data-dir/node-unclean-stops.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";

export type KnownPeers = {
  readonly client: PeerClient;
  readonly id: bigint;
  readonly others: readonly ClusterMember[];
};

/** @throws StartError `Forgetful` if this member has no WAL although its peers know that it has run before. */
export async function verifyFirstStart(peers: KnownPeers, isFounder: boolean): Promise<void> {
  const refusal = await new Promise<StartError | undefined>((done) =>
    checkFirstStart(lostDiskDeps(peers), isFounder, done),
  );
  if (refusal !== undefined) throw refusal;
}

/**
 * Checks a restarting member's history ID and log against its peers. If both checks fail, the history error is
 * reported. A different history ID means that one side was restored or bootstrapped again, so the peers know nothing
 * about this member's log.
 * @throws StartError `OtherHistory`, or `Forgetful` if the log is older than the peers remember it.
 */
export async function verifyRestart(
  peers: KnownPeers,
  start: MemberStart,
  label: HistoryLabel,
  { root }: DataDir,
): Promise<void> {
  const own = { label, dataDir: resolve(root), members: peers.others, isBlank: isBlankLog(start.log) };
  const [other, older] = await Promise.all([
    new Promise<StartError | undefined>((done) => checkHistory(own, peers.client.get, done)),
    new Promise<StartError | undefined>((done) => checkRestart(lostDiskDeps(peers), start, root, done)),
  ]);
  const refusal = other ?? older;
  if (refusal !== undefined) throw refusal;
}

export function lostDiskDeps({ client, id, others }: KnownPeers): LostDiskDeps {
  return { id, members: others, get: client.get };
}

/** Removes the files of a refused first start, so that the next start is also a first start and is refused again. */
export function undoFirstStart(dir: DataDir): void {
  // Keep the files of a restored member, which existed before its first start.
  if (hasSnapshots(dir)) return;
  removeHistoryRecord(dir);
  removeUncleanStops(dir);
  // The WAL directory may be a mounted volume, so it stays.
  for (const name of readdirSync(dir.wal)) if (name.endsWith(".wal")) rmSync(join(dir.wal, name));
  for (const path of [dir.snap, join(dir.root, "member/backend")]) rmSync(path, { recursive: true, force: true });
}

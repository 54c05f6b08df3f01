/**
 * Decides which etcd version a member with data advertises, or "claims".
 *
 * A restored member may skip minor versions, which means that it claims a version more than one minor version above
 * that of its data. The claim is then saved in `member/restored-version`, so that later starts may repeat it. The file
 * is removed once a start no longer skips a version.
 */
import { readFileSync, rmSync } from "node:fs";
import {
  type ClusterVersion,
  claimVersion,
  maySkipVersions,
  membersInLog,
  QUICK_REQUEST,
  skipsVersion,
} from "@quorate/control";
import { pathExists, replaceFile } from "@quorate/files";
import { type DataDir, readStoredLog } from "@quorate/storage";
import { askVersion } from "../peers/node-ask-members.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";

/**
 * Returns the etcd version that the member advertises. The data directory must be locked.
 * @throws StartError `Incompatible`
 */
export async function claimInDirectory(
  given: string | undefined,
  cluster: ClusterVersion | undefined,
  { dir, peerClient }: { readonly dir: DataDir; readonly peerClient: PeerClient },
): Promise<string> {
  if (cluster === undefined) return claimVersion(given, cluster);
  const path = `${dir.root}/member/restored-version`;
  if (given === undefined || !skipsVersion(given, cluster.version)) {
    const claim = claimVersion(given, cluster);
    rmSync(path, { force: true });
    return claim;
  }
  const earlierClaim = (pathExists(path) && readFileSync(path, "latin1").trim()) || undefined;
  const log = readStoredLog(dir);
  const isFreshRestore = log.snapshot?.metadata.term === 1 && log.entries.length === 0;
  const { timeoutMs, connectMs } = QUICK_REQUEST;
  const responses = await Promise.all(
    membersInLog(log).map((peer) => askVersion(peerClient, peer, timeoutMs, connectMs)),
  );
  const peerClaims = responses.flatMap((response) => response?.server ?? []);
  const maySkip = maySkipVersions({ claim: given, isFreshRestore, earlierClaim, peerClaims });
  const claim = claimVersion(given, { peerClaims, ...cluster, maySkip });
  if (isFreshRestore) await replaceFile(path, `${claim}\n`, 0o600);
  return claim;
}

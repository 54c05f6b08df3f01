/** Runs control's lost-disk checks over the peers' HTTP ports. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { StartError } from "@quorate/base";
import { checkFirstStart, checkRestart, type LostDiskDeps } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import type { DataDir } from "@quorate/storage";
import type { PeerClient, PeerReply } from "../peers/node-peer-client.ts";
import { hasSnapshots } from "./node-data-checks.ts";

/** A host that has not accepted the connection by then counts as down. */
const CONNECT_MS = 500;
/** A peer that is up may be busy. etcd allows one second in total. */
const RESPONSE_MS = 2_000;

export type KnownPeers = {
  readonly client: PeerClient;
  readonly id: bigint;
  readonly others: readonly ClusterMember[];
};

/** @throws StartError `Forgetful` if a member without a log has run before. */
export function verifyFirstStart(peers: KnownPeers, isFounder: boolean): Promise<void> {
  return unlessRefused((done) => checkFirstStart(lostDiskDeps(peers), isFounder, done));
}

/** @throws StartError `Forgetful` if the log is older than what the peers know. */
export function verifyRestart(peers: KnownPeers, start: MemberStart, { root }: DataDir): Promise<void> {
  return unlessRefused((done) => checkRestart(lostDiskDeps(peers), start, root, done));
}

export function lostDiskDeps({ client, id, others }: KnownPeers): LostDiskDeps {
  const getFromAny = async (urls: readonly string[], path: string): Promise<PeerReply | undefined> => {
    for (const url of urls) {
      const reply = await client.ask({ method: "GET", url, path, connectMs: CONNECT_MS, timeoutMs: RESPONSE_MS });
      if (reply?.status === 200) return reply;
    }
    return undefined;
  };
  return {
    id,
    members: others,
    get: ({ peerUrls }, path, done) => void getFromAny(peerUrls, path).then(done, () => done(undefined)),
  };
}

/** Removes what a first start has created, so that the next start is a first one too, and is refused again. */
export function undoFirstStart(dir: DataDir): void {
  // The files of a restored member were there before its first start.
  if (hasSnapshots(dir)) return;
  // The WAL directory may be a mounted volume, so it stays.
  for (const name of readdirSync(dir.wal)) if (name.endsWith(".wal")) rmSync(join(dir.wal, name));
  for (const path of [dir.snap, join(dir.root, "member/backend")]) rmSync(path, { recursive: true, force: true });
}

async function unlessRefused(check: (done: (refusal: StartError | undefined) => void) => void): Promise<void> {
  const refusal = await new Promise<StartError | undefined>(check);
  if (refusal !== undefined) throw refusal;
}

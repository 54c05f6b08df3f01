/** The start-up checks that need the opened WAL and backend: peer TLS, version, history ID, lost entries, KV hash. */

import { idToHex, REPLACE_MEMBER, StartError } from "@quorate/base";
import { divergenceReason, formatLabel, type InitialMismatch, initialCheck } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { type ClusterMember, withoutOtherReplicas } from "@quorate/machine";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import type { ServerContext } from "../context.ts";
import { askClusterVersion } from "../peers/node-ask-members.ts";
import { RepairNeeded } from "../repair/repair-needed.ts";
import { type KnownPeers, verifyRestart } from "./node-lost-disk.ts";
import type { OpenedData } from "./node-open-data.ts";
import type { StartPlan } from "./node-start-plan.ts";
import { claimInDirectory } from "./node-stored-version.ts";
import { checkPeerChain } from "./node-weak-chains.ts";

/** A nearby peer that does not accept a connection within this time counts as down. */
const CONNECT_MS = 500;

export type CheckedStart = {
  readonly version: string;
  readonly members: readonly ClusterMember[];
  readonly peers: KnownPeers;
};

/** @throws StartError */
export async function checkOpened(opened: OpenedData, plan: StartPlan, context: ServerContext): Promise<CheckedStart> {
  const { config, logger, peerClient, process } = context;
  const { id, clusterId, history, state } = opened;
  const { cluster } = state.machine.parts;
  const members = cluster.members.size > 0 ? cluster.list() : plan.peers;
  checkPeerChain(config, members);
  const peers = { client: peerClient, id, others: withoutOtherReplicas(members, id) };
  const version = plan.version ?? (await claim(cluster.version, context));
  process.hooks.claimed?.(version);
  if (!opened.storage.restored.isNew && !config.forceNewCluster) {
    const label = { clusterId, memberId: id, history };
    peerClient.historyHeader = () => formatLabel(label);
    await verifyRestart(peers, opened.start, label, process.dir);
    await verifyHash(peers, opened, config, logger);
  }
  return { version, members, peers };
}

/** Decides which etcd version to advertise. If the backend has no cluster version yet, the peers are asked for it. */
async function claim(
  stored: string | undefined,
  { config, peerClient, process: { dir } }: ServerContext,
): Promise<string> {
  const others = [...config.initialCluster].filter(([name]) => name !== config.name);
  const peers = others.map(([, urls]) => ({ peerUrls: textsOf(urls) }));
  const by = `the cluster of ${dir.root}`;
  const cluster =
    stored === undefined ? await askClusterVersion(peerClient, peers, by, CONNECT_MS) : { version: stored, by };
  return claimInDirectory(config.advertiseVersion, cluster, { dir, peerClient });
}

/** @throws StartError `BadData` if a peer has different data at this member's revision. */
async function verifyHash(
  { id: memberId, others: members, client }: KnownPeers,
  { state, clusterId }: OpenedData,
  { initialCorruptCheck: extent, autoRepair }: Config,
  logger: StructuredLogger,
): Promise<void> {
  if (extent === "off") return;
  const options = { extent, logger, repairs: autoRepair === "all" };
  const data = { store: state.machine.parts.store, sizeInUseBytes: state.backend.stats.sizeInUseBytes };
  const check = { ...options, ...data, memberId, clusterId, members, get: client.get, nextTurn: setImmediate };
  const mismatch = await new Promise<InitialMismatch | undefined>((done, failed) => initialCheck(check, done, failed));
  if (mismatch === undefined) return;
  if (mismatch.isRepairable)
    throw new RepairNeeded({ cause: "divergence", reason: divergenceReason(memberId, mismatch.revision) });
  throw new StartError(
    "BadData",
    `${idToHex(memberId)} found data inconsistency with peers: at revision ${mismatch.revision} they have other data ` +
      `than this member; if this member is wrong, ${REPLACE_MEMBER}`,
  );
}

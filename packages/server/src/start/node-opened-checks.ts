/** The start-up checks that need the opened WAL and backend: peer TLS, version, history ID, lost entries, KV hash. */
import { formatLabel } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { type ClusterMember, withoutOtherReplicas } from "@quorate/machine";
import type { DataDir } from "@quorate/storage";
import type { Config } from "../config/config.ts";
import { askClusterVersion } from "../peers/node-ask-members.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import type { ServerDeps } from "../running-server.ts";
import { verifyHash } from "./node-initial-check.ts";
import { type KnownPeers, verifyRestart } from "./node-lost-disk.ts";
import type { OpenedMember } from "./node-open-data.ts";
import type { StartPlan } from "./node-start-plan.ts";
import { claimInDirectory } from "./node-stored-version.ts";
import { checkPeerChain } from "./node-weak-chains.ts";

/** A nearby peer that does not accept a connection within this time counts as down. */
const CONNECT_MS = 500;

type Deps = Pick<ServerDeps, "logger"> & {
  readonly claimed?: ServerDeps["claimed"];
  readonly dir: DataDir;
  readonly peerClient: PeerClient;
};
export type CheckedStart = {
  readonly version: string;
  readonly members: readonly ClusterMember[];
  readonly peers: KnownPeers;
};

/** @throws StartError */
export async function checkOpened(
  config: Config,
  opened: OpenedMember,
  plan: StartPlan,
  deps: Deps,
): Promise<CheckedStart> {
  const { id, clusterId, history, state } = opened;
  const { cluster } = state.machine.parts;
  const members = cluster.members.size > 0 ? cluster.list() : plan.peers;
  checkPeerChain(config, members);
  const peers = { client: deps.peerClient, id, others: withoutOtherReplicas(members, id) };
  const version = plan.version ?? (await claim(config, cluster.version, deps));
  deps.claimed?.(version);
  if (!opened.storage.restored.isNew && !config.forceNewCluster) {
    const label = { clusterId, memberId: id, history };
    deps.peerClient.historyHeader = () => formatLabel(label);
    await verifyRestart(peers, opened.start, label, deps.dir);
    await verifyHash(peers, opened, config, deps.logger);
  }
  return { version, members, peers };
}

/** Decides which etcd version to advertise. If the backend has no cluster version yet, the peers are asked for it. */
async function claim(config: Config, stored: string | undefined, deps: Deps): Promise<string> {
  const others = [...config.initialCluster].filter(([name]) => name !== config.name);
  const peers = others.map(([, urls]) => ({ peerUrls: textsOf(urls) }));
  const by = `the cluster of ${deps.dir.root}`;
  const cluster =
    stored === undefined ? await askClusterVersion(deps.peerClient, peers, by, CONNECT_MS) : { version: stored, by };
  return claimInDirectory(config.advertiseVersion, cluster, deps);
}

/** The server's corruption checks and repair monitor in a simulated process. A member of the old version stands for an etcd. */
import type { EtcdServer } from "@quorate/api";
import { fail, idToHex, messageOf, silentLogger } from "@quorate/base";
import {
  CorruptionChecker,
  type InitialMismatch,
  initialCheck,
  type PeerGet,
  PROGRESS_REPORT_PATH,
  RepairMonitor,
  type RepairRequest,
  UNMARKED,
} from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import type { ProcessServer, ProcessServerDeps } from "./process-server.ts";

export type CorruptionWorld = {
  /** An etcd runs no checks by default, and has none of Quorate's endpoints. */
  readonly isEtcd: (id: bigint) => boolean;
  /** The initial check refuses this process. */
  readonly refused: (mismatch: InitialMismatch) => void;
  /** This process must stop for a repair. */
  readonly repair: (request: RepairRequest) => void;
};

/** Not a divisor of the periodic check's interval, because a check is skipped while the other one runs. */
const COMPACTION_SHARE = 0.7;

/** Undefined for an etcd. */
export function repairMonitorOf(
  server: ProcessServer,
  isOn: boolean,
  deps: ProcessServerDeps,
): RepairMonitor | undefined {
  if (deps.corruption.isEtcd(server.memberId)) return undefined;
  return new RepairMonitor(isOn ? "all" : "off", {
    server,
    history: () =>
      server.history?.label ?? { clusterId: server.clusterId, memberId: server.memberId, history: UNMARKED },
    get: getOf(server, deps),
    logger: silentLogger,
    sendSnapshot: (message) => server.host.sendSnapshot(message),
    begin: deps.corruption.repair,
  });
}

/**
 * Call before the first step. Unlike a server, the process already runs while the initial check waits for its peers;
 * it has taken its own hash by then, so the verdict is the same.
 */
export function startCorruptionChecks(server: ProcessServer, intervalMs: number, deps: ProcessServerDeps): void {
  const { memberId, clusterId, backendSize, repairMonitor: repair } = server;
  const { store, cluster } = server.machine.parts;
  if (repair === undefined) return;
  const ports = { get: getOf(server, deps), logger: silentLogger };
  const own = { memberId, clusterId, store, members: cluster.list(), sizeInUseBytes: backendSize.sizeInUseBytes };
  initialCheck(
    { ...own, ...ports, extent: "quick", repairs: repair.mode === "all", nextTurn: (run) => run() },
    (mismatch) => mismatch && deps.corruption.refused(mismatch),
    (error) => fail(messageOf(error)),
  );
  const compactionIntervalMs = COMPACTION_SHARE * intervalMs;
  new CorruptionChecker({ intervalMs, compactionIntervalMs, repair }, { ...ports, server });
}

function getOf(server: EtcdServer, { askPeer, corruption: { isEtcd } }: ProcessServerDeps): PeerGet {
  return peerGetOf(server.clusterId, () => server.machine.parts.cluster.list(), { askPeer, isEtcd });
}

/** @param members Tell whose URL it is. */
export function peerGetOf(
  clusterId: bigint,
  members: () => readonly ClusterMember[],
  { askPeer, isEtcd }: Pick<ProcessServerDeps, "askPeer"> & Pick<CorruptionWorld, "isEtcd">,
): PeerGet {
  const headers = { "x-etcd-cluster-id": idToHex(clusterId) };
  return ({ method, url, path, body = new Uint8Array(0) }, done) => {
    const peer = members().find(({ peerUrls }) => peerUrls.includes(url));
    if (peer === undefined) return done(undefined);
    askPeer(peer.id, { method: method ?? "GET", path, contentType: "", body }, (response) => {
      const isMissing = path.startsWith(PROGRESS_REPORT_PATH) && isEtcd(peer.id);
      done(response && { headers, body: response.body, status: isMissing ? 404 : response.status });
    });
  };
}

/** The server's corruption checks over a simulated process. A member of the old version stands for an etcd. */
import type { EtcdServer } from "@quorate/api";
import { fail, idToHex, messageOf, silentLogger } from "@quorate/base";
import {
  CorruptionChecker,
  type InitialMismatch,
  initialCheck,
  type PeerGet,
  PROGRESS_REPORT_PATH,
} from "@quorate/control";
import type { ProcessServerDeps } from "./process-server.ts";

export type CorruptionWorld = {
  /** An etcd runs no checks by default, and has none of Quorate's endpoints. */
  readonly isEtcd: (id: bigint) => boolean;
  /** The initial check refuses this process. */
  readonly refused: (mismatch: InitialMismatch) => void;
};

/** Not a divisor of the periodic check's interval, because a check is skipped while the other one runs. */
const COMPACTION_SHARE = 0.7;

/**
 * Call before the first step. Unlike a server, the process already runs while the initial check waits for its peers;
 * it has taken its own hash by then, so the verdict is the same.
 */
export function startCorruptionChecks(server: EtcdServer, intervalMs: number, deps: ProcessServerDeps): void {
  const { memberId, clusterId, backendSize } = server;
  const { store, cluster } = server.machine.parts;
  if (deps.corruption.isEtcd(memberId)) return;
  const ports = { get: peerGetOf(server, deps), logger: silentLogger };
  const own = { memberId, clusterId, store, members: cluster.list(), sizeInUseBytes: backendSize.sizeInUseBytes };
  initialCheck(
    { ...own, ...ports, extent: "quick", nextTurn: (run) => run() },
    (mismatch) => mismatch && deps.corruption.refused(mismatch),
    (error) => fail(messageOf(error)),
  );
  new CorruptionChecker({ intervalMs, compactionIntervalMs: COMPACTION_SHARE * intervalMs }, { ...ports, server });
}

function peerGetOf(server: EtcdServer, { askPeer, corruption }: ProcessServerDeps): PeerGet {
  const headers = { "x-etcd-cluster-id": idToHex(server.clusterId) };
  return ({ url, path, body = new Uint8Array(0) }, done) => {
    const peer = server.machine.parts.cluster.list().find(({ peerUrls }) => peerUrls.includes(url));
    if (peer === undefined) return done(undefined);
    askPeer(peer.id, { method: "GET", path, contentType: "", body }, (response) => {
      const isMissing = path.startsWith(PROGRESS_REPORT_PATH) && corruption.isEtcd(peer.id);
      done(response && { headers, body: response.body, status: isMissing ? 404 : response.status });
    });
  };
}

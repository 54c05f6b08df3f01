/** The server's initial corruption check in a simulated process. */
import type { EtcdServer } from "@quorate/api";
import { fail, messageOf, silentLogger } from "@quorate/base";
import { type InitialMismatch, initialCheck, type PeerGet, type RepairRequest } from "@quorate/control";

export type CorruptionWorld = {
  /** The initial check refuses this process. */
  readonly refused: (mismatch: InitialMismatch) => void;
  /** This process must stop for a repair. */
  readonly repair: (request: RepairRequest) => void;
};

/**
 * Call before the first step. Unlike a server, the process already runs while the initial check waits for its peers;
 * it has taken its own hash by then, so the verdict is the same.
 */
export function startInitialCheck(server: EtcdServer, repairs: boolean, get: PeerGet, world: CorruptionWorld): void {
  const { memberId, clusterId, backendSize } = server;
  const { store, cluster } = server.machine.parts;
  const ports = { get, logger: silentLogger };
  const own = { memberId, clusterId, store, members: cluster.list(), sizeInUseBytes: backendSize.sizeInUseBytes };
  initialCheck(
    { ...own, ...ports, extent: "quick", repairs, nextTurn: (run) => run() },
    (mismatch) => mismatch && world.refused(mismatch),
    (error) => fail(messageOf(error)),
  );
}

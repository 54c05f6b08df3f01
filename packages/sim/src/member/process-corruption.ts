/** The server's corruption checks and repair monitor in a simulated process. */
import { fail, messageOf, silentLogger } from "@quorate/base";
import {
  CorruptionChecker,
  type HistoryKeeper,
  type InitialMismatch,
  initialCheck,
  type PeerGet,
  RepairMonitor,
  type RepairRequest,
  UNMARKED,
} from "@quorate/control";
import type { SimServer } from "./process.ts";

export type CorruptionWorld = {
  /** The initial check refuses this process. */
  readonly refused: (mismatch: InitialMismatch) => void;
  /** This process must stop for a repair. */
  readonly repair: (request: RepairRequest) => void;
};

/** Not a divisor of the periodic check's interval, because a check is skipped while the other one runs. */
const COMPACTION_SHARE = 0.7;

export function repairMonitorOf(
  server: SimServer,
  isOn: boolean,
  history: HistoryKeeper | undefined,
  get: PeerGet,
  world: CorruptionWorld,
): RepairMonitor {
  return new RepairMonitor(isOn ? "all" : "off", {
    server,
    history: () => history?.label ?? { clusterId: server.clusterId, memberId: server.memberId, history: UNMARKED },
    get,
    logger: silentLogger,
    sendSnapshot: (message) => server.host.sendSnapshot(message),
    begin: world.repair,
  });
}

/**
 * Call before the first step. Unlike a server, the process already runs while the initial check waits for its peers;
 * it has taken its own hash by then, so the verdict is the same.
 */
export function startCorruptionChecks(
  server: SimServer,
  intervalMs: number,
  repair: RepairMonitor,
  get: PeerGet,
  world: CorruptionWorld,
): CorruptionChecker {
  const { memberId, clusterId, backendSize } = server;
  const { store, cluster } = server.machine.parts;
  const ports = { get, logger: silentLogger };
  const own = { memberId, clusterId, store, members: cluster.list(), sizeInUseBytes: backendSize.sizeInUseBytes };
  initialCheck(
    { ...own, ...ports, extent: "quick", repairs: repair.mode === "all", nextTurn: (run) => run() },
    (mismatch) => mismatch && world.refused(mismatch),
    (error) => fail(messageOf(error)),
  );
  const compactionIntervalMs = COMPACTION_SHARE * intervalMs;
  return new CorruptionChecker(
    { intervalMs, compactionIntervalMs, repair, alwaysHashedBytes: 0 },
    { ...ports, server },
  );
}

/** The options and ports of a simulated member's policies, with sizes and times scaled to kilobytes and seconds. */
import type { ClientCosts, ReadPace } from "@quorate/api";
import { type Prng, silentLogger } from "@quorate/base";
import type { ControlOptions, ControlPorts, DefragOptions, MemoryPort } from "@quorate/control";
import { requestTimeoutMs } from "@quorate/member";
import { type PeerClient, peerGetOf } from "./peer-request.ts";
import type { Process } from "./process.ts";
import type { CorruptionWorld } from "./process-corruption.ts";
import { type HistoryDeps, historyPortOf } from "./process-history.ts";

/** Eager, so that members often compete. */
const AUTO_DEFRAG: DefragOptions = {
  minFreeBytes: 64,
  minFreeShare: 0.02,
  settleMs: 100,
  regrownSettleMs: 200,
  horizonMs: 200,
  backoffMs: 100,
};
const ADVISED_QUOTA_BYTES = 256 * 1024;
const MAX_REQUEST_BYTES = 1_572_864;
const MAX_COPY_MS = 3_000;
/** Commits wait while the copy replaces the file. */
const SWITCH_MS = 10;
const FAILURE_CHANCE = 0.1;

type HeldBytes = Readonly<Record<"heap" | "process", number>>;

export type ControlDeps = PeerClient &
  HistoryDeps & {
    readonly clusterId: bigint;
    readonly version: string;
    readonly control: ControlWorld;
    readonly corruption: CorruptionWorld;
  };

export type ControlWorld = Pick<
  ControlPorts,
  "onServingChanged" | "lastForwardedMs" | "onPolicyTransfer" | "linkTo"
> & {
  readonly priority: number;

  readonly memoryLimitBytes: () => number;
  /** Reports the start of an automatic defragmentation. Returns the function that reports its end. */
  readonly defragmenting: () => () => void;
};

export function controlOptionsOf({ settings, host }: Process, deps: ControlDeps): ControlOptions {
  const { tickMs, electionTicks, corruptCheckMs = 0, quotaBytes, sliceUnits } = settings;
  const isEtcd = deps.isEtcd(host.id);
  return {
    ...{ tickMs, electionTicks, clusterId: deps.clusterId, version: deps.version, history: deps.history.stored() },
    limits: {
      maxRequestBytes: MAX_REQUEST_BYTES,
      maxTxnOps: 128,
      quotaBytes: quotaBytes ?? Number.POSITIVE_INFINITY,
      watchProgressNotifyMs: 10 * tickMs,
      strictReconfigCheck: true,
      requestTimeoutMs: requestTimeoutMs(settings),
      electionTimeoutMs: electionTicks * tickMs,
      // Small queues fill now and then, which the ones of a server hardly ever do.
      watchStream: { maxQueuedEvents: deps.random.pick([1, 4, 64, 8_192]) },
      ...(sliceUnits === undefined ? {} : { readPace: paceOf(sliceUnits) }),
    },
    foundsAlone: deps.log.lastIndex() === 0 && deps.history.firstMembers().length === 1,
    ...{ advancesTicks: true, guardsMemory: true, autoDefrag: AUTO_DEFRAG, retentionQuotaBytes: ADVISED_QUOTA_BYTES },
    clientCosts: CLIENT_COSTS,
    leadership: { transfers: true, priority: deps.control.priority },
    noSpace: { disarms: !isEtcd, settleMs: 1_000 },
    // One is no multiple of the other, because a check is skipped while the other one runs.
    corruption: { intervalMs: corruptCheckMs, compactionIntervalMs: 0.7 * corruptCheckMs, alwaysHashedBytes: 0 },
    repair: settings.autoRepair === true && !isEtcd ? "all" : "off",
    off: {
      resources: settings.memoryBytes === undefined,
      disk: settings.guardsDisk !== true,
      history: settings.keepsHistory !== true || isEtcd,
      leadership: isEtcd,
      noSpace: quotaBytes === undefined,
      corruption: corruptCheckMs === 0 || isEtcd,
    },
  };
}

export function controlPortsOf(
  process: Process,
  deps: ControlDeps,
  heldByClients: () => HeldBytes,
): Omit<ControlPorts, "services" | "disk" | "signedTokens"> {
  const { clock, settings, host } = process;
  const random = deps.random.fork("control");
  const history = historyPortOf(process, deps);
  return {
    ...{ ...deps.control, random, history, logger: silentLogger, onRepair: deps.corruption.repair },
    timers: {
      after: (ms, wake) => clock.after(ms, wake),
      every: (ms, wake) => clock.every(ms, wake),
      // Short slices take time too, so that other events can interleave.
      nextTurn: (wake) => clock.after(settings.sliceUnits === undefined ? 0 : 1, wake),
    },
    get: peerGetOf(deps.clusterId, () => [...host.machine.parts.cluster.list(), ...history.firstMembers], deps),
    whenConnected: (done) => process.whenConnected(done),
    memory: memoryOf(process, deps.control, heldByClients),
    backend: backendOf(process, deps.control, random),
  };
}

function backendOf(process: Process, world: ControlWorld, random: Prng): ControlPorts["backend"] {
  const { host, clock } = process;
  const defragment = (done: () => void, failed: (error: unknown) => void): void => {
    const ended = world.defragmenting();
    clock.after(random.below(MAX_COPY_MS), () => {
      ended();
      if (random.chance(FAILURE_CHANCE)) return failed(new Error("the copy failed"));
      process.defragment(SWITCH_MS);
      clock.after(SWITCH_MS, done);
    });
  };
  const size = () => ({ sizeBytes: host.backend.fileBytes, sizeInUseBytes: host.backend.liveBytes });
  return { size, defragment, isDefragmenting: () => process.isDefragmenting };
}

/** The simulator's memory limits are some kilobytes. With these costs, its few clients sometimes reach their budget. */
const CLIENT_COSTS: ClientCosts = {
  heap: {
    connections: 0,
    streams: 600,
    renewals: 400,
    locks: 900,
    observers: 600,
    watches: 400,
    responses: 200,
    events: 0,
  },
  socket: { plain: 0, tls: 0 },
  base: { heap: 0, process: 0 },
};

/** Every row takes memory, and a deleted one remains as garbage until a collection. */
function memoryOf({ host }: Process, world: ControlWorld, heldByClients: () => HeldBytes): MemoryPort {
  let usedBytes = 0;
  return {
    sample() {
      const dataBytes = host.backend.liveBytes;
      usedBytes = Math.max(usedBytes, dataBytes);
      const usageWith = (held: number) => ({ usedBytes: usedBytes + held, dataBytes, limitBytes });
      const [limitBytes, { heap, process }] = [world.memoryLimitBytes(), heldByClients()];
      return { heap: usageWith(heap), process: usageWith(process) };
    },
    collectGarbage() {
      usedBytes = 0;
    },
  };
}

/** Short slices come with small parts, so that ordinary responses count as long ones. */
function paceOf(sliceUnits: number): ReadPace {
  return { turnUnits: 2 * sliceUnits, sliceUnits, partBytes: Math.ceil(Math.sqrt(sliceUnits)) };
}

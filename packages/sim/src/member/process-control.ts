/** The server's controller in a simulated process, with sizes and times scaled down to kilobytes and seconds. */
import { type Prng, silentLogger } from "@quorate/base";
import { type ClusterPort, Controller, type DefragOptions, type MemoryPort } from "@quorate/control";
import type { Process } from "./process.ts";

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
const MAX_COPY_MS = 3_000;
/** Commits wait while the copy replaces the file. */
const SWITCH_MS = 10;
const FAILURE_CHANCE = 0.1;

export type ControlWorld = {
  readonly memoryLimitBytes: () => number;
  /** Reports the start of an automatic defragmentation. Returns the function that reports its end. */
  readonly defragmenting: () => () => void;
};

export function controllerOf(
  process: Process,
  cluster: ClusterPort,
  world: ControlWorld,
  random: Prng,
  space: { readonly needsSpace: () => boolean; readonly spareDiskBytes: () => number },
): Controller {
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
  return new Controller(
    { guardsMemory: true, autoDefrag: AUTO_DEFRAG },
    {
      now: () => clock.now(),
      timers: clock,
      random,
      logger: silentLogger,
      cluster,
      memory: memoryOf(process, world),
      retention: { store: () => host.machine.parts.store, quotaBytes: () => ADVISED_QUOTA_BYTES },
      backend: {
        size: () => ({ sizeBytes: host.backend.fileBytes, sizeInUseBytes: host.backend.liveBytes }),
        isCompacting: () => host.machine.parts.store.compacting,
        ...space,
        defragment,
      },
    },
  );
}

/** Every row takes memory, and a deleted one remains as garbage until a collection. */
function memoryOf({ host }: Process, world: ControlWorld): MemoryPort {
  let usedBytes = 0;
  return {
    sample() {
      const dataBytes = host.backend.liveBytes;
      usedBytes = Math.max(usedBytes, dataBytes);
      const usage = { usedBytes, dataBytes, limitBytes: world.memoryLimitBytes() };
      return { heap: usage, process: usage };
    },
    collectGarbage() {
      usedBytes = 0;
    },
  };
}

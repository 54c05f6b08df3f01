/** Sets up the proxy's budget for the memory that its clients hold. It works like a member's. */
import { getHeapStatistics } from "node:v8";
import { type ClientCosts, ClientMemory, MEMBER_COSTS } from "@quorate/api";
import { nodeTimers } from "@quorate/http";
import { anonymousBytes, heapLimitBytes, processLimitBytes, type StructuredLogger } from "@quorate/telemetry";

/** A watch costs far more than at a member, because it has its own call to a member. */
const COSTS: ClientCosts = {
  ...MEMBER_COSTS,
  heap: { ...MEMBER_COSTS.heap, streams: 3_500, renewals: 2_800, watches: 8_500 },
};
const TICK_MS = 100;
const IDLE_TICKS = 10;

/** @param limitBytes the value of --memory-limit-bytes. */
export function openClientMemory(
  limitBytes: number,
  logger: StructuredLogger,
): { readonly memory: ClientMemory; stop(): void } {
  const memory = new ClientMemory(COSTS, { logger, timers: nodeTimers, now: () => performance.now() });
  let ticks = 0;
  const update = (): void => {
    if (limitBytes < 0 || (ticks++ % IDLE_TICKS !== 0 && !memory.isBusy)) return;
    const usedBytes = anonymousBytes() ?? process.memoryUsage.rss();
    memory.update({
      heap: { limitBytes: heapLimitBytes(), usedBytes: getHeapStatistics().used_heap_size, dataBytes: 0 },
      process: { limitBytes: processLimitBytes(limitBytes), usedBytes, dataBytes: 0 },
    });
  };
  const timer = setInterval(update, TICK_MS).unref();
  update();
  const stop = (): void => {
    clearInterval(timer);
    memory.stop();
  };
  return { memory, stop };
}

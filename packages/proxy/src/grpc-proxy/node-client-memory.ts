/** Sets up the proxy's budget for the memory that its clients hold. It works like a member's. */
import { type ClientCosts, ClientMemory, MEMBER_COSTS } from "@quorate/api";
import { heapLimitBytes, processLimitBytes, type StructuredLogger } from "@quorate/telemetry";

/** A watch costs far more than at a member, because it has its own call to a member. */
const COSTS: ClientCosts = {
  ...MEMBER_COSTS,
  heap: { ...MEMBER_COSTS.heap, streams: 3_500, renewals: 2_800, watches: 8_500 },
};
const UPDATE_MS = 1_000;

export function openClientMemory(logger: StructuredLogger): { readonly memory: ClientMemory; stop(): void } {
  const memory = new ClientMemory(COSTS, logger);
  const heap = { limitBytes: heapLimitBytes(), dataBytes: 0 };
  const update = (): void => memory.update({ heap, process: { limitBytes: processLimitBytes(), dataBytes: 0 } });
  const timer = setInterval(update, UPDATE_MS).unref();
  update();
  return { memory, stop: () => clearInterval(timer) };
}

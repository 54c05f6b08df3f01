/**
 * Lets `MemoryTuner` adjust V8's heap and malloc. That affects the whole process, so embedded members do not use it.
 */
import { getHeapStatistics } from "node:v8";
import { MemoryTuner, TUNER_TICK_MS } from "@quorate/control";
import { allowThreadsToCollect } from "@quorate/storage";
import { anonymousBytes } from "@quorate/telemetry";
import { openAllocator } from "./node-allocator.ts";
import { openHeap } from "./node-heap.ts";

/** Runs until the process exits. Call it before threads are started. */
export function tuneMemory(): void {
  const [heap, allocator] = [openHeap(), openAllocator()];
  if (heap !== undefined) allowThreadsToCollect();
  const tuner = new MemoryTuner(
    {
      cpuMs() {
        const { user, system } = process.cpuUsage();
        return (user + system) / 1000;
      },
      heapBytes() {
        const { used_heap_size: used, external_memory: external } = getHeapStatistics();
        return used + external;
      },
      residentBytes: () => anonymousBytes() ?? 0,
      setPace(pace) {
        heap?.setPace(pace);
        allocator?.setPace(pace);
      },
      collect: (shrinks) => heap?.collect(shrinks),
      releaseFreePages: () => allocator?.releaseFreePages(),
    },
    performance.now(),
  );
  setInterval(() => tuner.tick(performance.now()), TUNER_TICK_MS).unref();
}

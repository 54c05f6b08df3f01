/**
 * Preloaded into a member (`node --import`) to sample how late the main thread's timers are. The first SIGUSR2 starts
 * sampling; the second writes the p99.9 and the maximum to a file named after the process id, in the folder that the
 * import's query names. The member's own metric covers minutes, including its start, so it says nothing about a short
 * load.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { isMainThread } from "node:worker_threads";

const RESOLUTION_MS = 2;
const NANOSECONDS_A_MS = 1e6;

function watchLoop(folder: string): void {
  const sampler = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  let isMeasuring = false;
  process.on("SIGUSR2", () => {
    isMeasuring = !isMeasuring;
    if (isMeasuring) {
      sampler.reset();
      sampler.enable();
      return;
    }
    sampler.disable();
    // The sampler gives the time between two firings of its timer.
    const milliseconds = [sampler.percentile(99.9), sampler.max].map((ns) =>
      Math.max(0, ns / NANOSECONDS_A_MS - RESOLUTION_MS),
    );
    writeFileSync(join(folder, `loop-${process.pid}`), JSON.stringify(milliseconds));
  });
}

// Workers get this import too.
if (isMainThread) watchLoop(decodeURIComponent(new URL(import.meta.url).search.slice(1)));

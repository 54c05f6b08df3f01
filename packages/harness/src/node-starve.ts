/** Starves a process of CPU, as a throttled container is. */
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

const STOPPED_MS = 380;
const RUNNING_MS = 20;
const POLL_MS = 2;

/** Stops the process for 380 of every 400 ms, until it exits. Returns a function that ends this earlier. */
export function starve(child: ChildProcess): () => void {
  let isOver = false;
  const isActive = (): boolean => !isOver && child.exitCode === null && child.signalCode === null;
  const cycle = async (): Promise<void> => {
    while (isActive()) {
      child.kill("SIGSTOP");
      await delay(STOPPED_MS, undefined, { ref: false });
      const untilCpuMs = cpuMsOf(child) + RUNNING_MS;
      child.kill("SIGCONT");
      await delay(RUNNING_MS);
      // On a busy machine, waiting for a core does not count.
      while (isActive() && procFile(child, "stat").includes(") R ") && cpuMsOf(child) < untilCpuMs)
        await delay(POLL_MS);
    }
  };
  void cycle();
  return () => {
    isOver = true;
    child.kill("SIGCONT");
  };
}

function cpuMsOf(child: ChildProcess): number {
  return Number.parseInt(procFile(child, "schedstat"), 10) / 1e6;
}

/** Empty after its exit, and except on Linux. */
function procFile({ pid }: ChildProcess, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "latin1");
  } catch {
    return "";
  }
}

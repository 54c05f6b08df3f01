/** Starves a process of CPU, as a throttled container is. */
import type { ChildProcess } from "node:child_process";

const STOPPED_MS = 380;
const RUNNING_MS = 20;

/** Keeps the process stopped for 95 % of the time. Returns a function that ends this. */
export function starve(child: ChildProcess): () => void {
  let timer: NodeJS.Timeout;
  const step = (stops: boolean): void => {
    child.kill(stops ? "SIGSTOP" : "SIGCONT");
    timer = setTimeout(step, stops ? STOPPED_MS : RUNNING_MS, !stops).unref();
  };
  step(true);
  return () => {
    clearTimeout(timer);
    child.kill("SIGCONT");
  };
}

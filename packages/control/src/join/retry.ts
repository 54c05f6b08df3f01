/** Schedules the next attempt of a step of joining, and logs why it is needed without flooding the log. */
import type { JoinRuntime } from "./ports.ts";

const PAUSE_MS = 250;
/** An unchanged reason is logged again after this long. */
const REPEAT_MS = 10_000;

export type Retry = (reason: string, pauseMs?: number) => void;

/** @param line What is being waited for. */
export function retrier({ now, timers, logger }: Omit<JoinRuntime, "call">, line: string, attempt: () => void): Retry {
  let last = { reason: "", atMs: 0 };
  return (reason, pauseMs = PAUSE_MS) => {
    if (reason !== last.reason || now() - last.atMs >= REPEAT_MS) {
      last = { reason, atMs: now() };
      logger.warn(line, { reason });
    }
    timers.after(pauseMs, attempt);
  };
}

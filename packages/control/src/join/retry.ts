/** Pauses before the next attempt of a step of joining, and logs why it is needed without flooding the log. */
import { type Task, wait } from "@quorate/base";
import type { JoinRuntime } from "./ports.ts";

const PAUSE_MS = 250;
/** An unchanged reason is logged again after this long. */
const REPEAT_MS = 10_000;

export type RetryPause = (reason: string, pauseMs?: number) => Task<undefined>;

/**
 * @param line The log message, which says what the member is waiting for.
 */
export function retryPause({ now, timers, logger, onWaiting }: Omit<JoinRuntime, "call">, line: string): RetryPause {
  let last = { reason: "", atMs: 0 };
  return (reason, pauseMs = PAUSE_MS) => {
    if (reason !== last.reason || now() - last.atMs >= REPEAT_MS) {
      last = { reason, atMs: now() };
      logger.warn(line, { reason });
    }
    onWaiting?.(`${line}: ${reason}`);
    return wait((wake) => timers.after(pauseMs, () => wake(undefined)));
  };
}

/** Aborts a unary request whose body arrives too slowly. Client-streaming requests have no such limit. */
import type { Cancel, Timers } from "@quorate/base";

const PERIOD_MS = 60_000;
/** Without a minimum rate, a client could hold the server's buffers forever by sending an occasional byte. */
const MIN_BYTES_PER_PERIOD = 64 * 1024;

export function abortStalledBody(timers: Timers, receivedBytes: () => number, abort: () => void): Cancel {
  const wait = (before: number): Cancel =>
    timers.after(PERIOD_MS, () => {
      if (receivedBytes() - before < MIN_BYTES_PER_PERIOD) abort();
      else cancel = wait(receivedBytes());
    });
  let cancel = wait(0);
  return () => cancel();
}

/**
 * Reads a request's body in batches of all chunks that arrived since the last read. Reading a long body chunk by chunk
 * costs the event loop more than its bytes do. It also drops a request whose sender has fallen silent.
 */
import type { IncomingMessage } from "node:http";
import { STALLED_READ_TIMEOUTS } from "./lost-requests.ts";

/** The bytes that may be buffered before the sender is paused. */
const MAX_WAITING_BYTES = 2 * 1024 * 1024;

/**
 * It may be abandoned without closing the connection, so a response is still possible.
 * @throws if the body ends early, or its bytes stop. The time that the reader takes for a batch is no silence.
 */
export async function* arrivals(
  request: IncomingMessage,
  readTimeoutMs: number,
): AsyncGenerator<readonly Uint8Array[], void, void> {
  let pieces: Uint8Array[] = [];
  let bytes = 0;
  let wake = (): void => {};
  const take = (piece: Uint8Array): void => {
    pieces.push(piece);
    bytes += piece.length;
    if (bytes >= MAX_WAITING_BYTES) request.pause();
    wake();
  };
  // Called later: what ends the body also ends the wait.
  const end = (): void => wake();
  // Timeouts are counted, so that a pause of this process is only one.
  let timeouts = 0;
  const timer = setInterval(() => {
    timeouts++;
    wake();
  }, readTimeoutMs).unref();
  request.on("data", take);
  request.on("end", end);
  request.on("close", end);
  try {
    for (;;) {
      timeouts = 0;
      timer.refresh();
      while (pieces.length === 0) {
        if (request.readableEnded) return;
        if (timeouts >= STALLED_READ_TIMEOUTS) request.destroy(new Error("the sender has fallen silent"));
        if (request.destroyed) throw request.errored ?? new Error("the connection ended within the body");
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      const taken = pieces;
      pieces = [];
      bytes = 0;
      if (request.isPaused()) request.resume();
      yield taken;
    }
  } finally {
    clearInterval(timer);
    request.off("data", take);
    request.off("end", end);
    request.off("close", end);
  }
}

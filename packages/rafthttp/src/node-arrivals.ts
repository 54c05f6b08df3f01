/**
 * Reads a request's body in batches. Each batch has all the chunks that arrived since the previous batch. Awaiting each
 * chunk of a long body separately would cost more than processing the bytes. A request is dropped if its sender stops
 * sending.
 */
import type { IncomingMessage } from "node:http";
import { ChunkQueue } from "@quorate/base";
import { STALLED_READ_TIMEOUTS } from "./lost-requests.ts";

/** The bytes that may be buffered before the sender is paused. */
const MAX_WAITING_BYTES = 2 * 1024 * 1024;

/**
 * Yields the body in batches. Stopping the iteration leaves the connection open, so the caller can still respond.
 * @throws if the body ends early, or if no bytes arrive for too long. The time that the caller spends on a batch does
 * not count towards that timeout.
 */
export async function* arrivals(
  request: IncomingMessage,
  readTimeoutMs: number,
): AsyncGenerator<readonly Uint8Array[], void, void> {
  const pieces = new ChunkQueue();
  let wake = (): void => {};
  const take = (piece: Uint8Array): void => {
    pieces.push(piece);
    if (pieces.byteLength >= MAX_WAITING_BYTES) request.pause();
    wake();
  };
  // `wake` is reassigned for each wait, so this listener must look it up when the body ends.
  const end = (): void => wake();
  // Count timeouts instead of elapsed time, so that even a long pause of this process counts as only one timeout.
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
      while (pieces.byteLength === 0) {
        if (request.readableEnded) return;
        if (timeouts >= STALLED_READ_TIMEOUTS) request.destroy(new Error("the sender has fallen silent"));
        if (request.destroyed) throw request.errored ?? new Error("the connection ended within the body");
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      const taken = pieces.drain();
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

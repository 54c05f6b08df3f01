/**
 * The rate of one direction of a link. Each connection has a queue in which small messages wait behind large ones, and
 * the connections take turns segment by segment, as TCP roughly makes them.
 */
import type { Timeline } from "./event-queue.ts";

export const SEGMENT_BYTES: number = 8 * 1024;
/** The headers of the protocols below. */
const OVERHEAD_BYTES = 40;
const MS = 1_000;

export class Bandwidth {
  readonly #timeline: Timeline;
  readonly #bytesPerMs: number;
  #busyUntilMs = 0;

  constructor(timeline: Timeline, bytesPerSecond: number) {
    this.#timeline = timeline;
    this.#bytesPerMs = bytesPerSecond / MS;
  }

  /** Sends one message, and calls back after each segment. The callback returns false to drop the rest. */
  send(bytes: number, onSegment: (isLast: boolean) => boolean): void {
    const { nowMs } = this.#timeline;
    const size = Math.min(bytes, SEGMENT_BYTES);
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + (size + OVERHEAD_BYTES) / this.#bytesPerMs;
    this.#timeline.after(this.#busyUntilMs - nowMs, () => {
      if (onSegment(size === bytes) && size < bytes) this.send(bytes - size, onSegment);
    });
  }
}

/**
 * Tracks streams that may stay open indefinitely. The member ends these streams when it stops, or when it has had no
 * leader for too long.
 */
import type { Call } from "../call/call.ts";
import { failCall, type ServiceErrorCode } from "../call/statuses.ts";

/** Streams that require a leader are cancelled after this many polls without a leader, one election timeout apart. */
export const MAX_POLLS_WITHOUT_LEADER = 3;
/** Ended streams are not removed by `add` until the set has at least this many entries. */
const MIN_SWEEP = 64;

type Stream = Pick<Call<never, unknown>, "isFinished" | "fail" | "onCancel">;

export class OpenStreams {
  readonly #streams = new Set<Stream>();
  #sweepAt = MIN_SWEEP;

  get size(): number {
    return this.#streams.size;
  }

  add(call: Stream): void {
    // Streams do not report their end, so ended streams are swept out each time the set has doubled in size.
    if (this.#streams.size >= this.#sweepAt) {
      this.sweep();
      this.#sweepAt = Math.max(MIN_SWEEP, 2 * this.#streams.size);
    }
    this.#streams.add(call);
  }

  /** Fails all open streams with the given error. */
  endAll(code: ServiceErrorCode): void {
    this.sweep();
    const streams = [...this.#streams];
    this.#streams.clear();
    for (const call of streams) {
      const { onCancel } = call;
      failCall(call, code);
      // A call runs `onCancel` only when its client leaves. Run it here, so that the service releases its resources.
      onCancel?.();
    }
  }

  /** Removes the streams that have ended. */
  sweep(): void {
    for (const call of this.#streams) if (call.isFinished) this.#streams.delete(call);
  }
}

/** The open streams whose clients require a leader. */
export class LeaderStreams extends OpenStreams {
  #pollsWithout = 0;

  /** A stream is added only while there is a leader, so the count of polls without a leader starts again. */
  override add(call: Stream): void {
    this.#pollsWithout = 0;
    super.add(call);
  }

  /** To be called once each election timeout. */
  poll(hasLeader: boolean): void {
    this.sweep();
    this.#pollsWithout = hasLeader ? 0 : this.#pollsWithout + 1;
    if (this.#pollsWithout >= MAX_POLLS_WITHOUT_LEADER) this.endAll("NoLeader");
  }
}

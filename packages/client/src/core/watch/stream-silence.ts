/**
 * Detects that the socket of a stream may have died. With `fetch`, probes cannot detect that, because they use other
 * sockets.
 *
 * Silence counts only while data is expected: after a snapshot has begun, or after a member has agreed to send
 * heartbeats on a watch. etcd sends no heartbeats.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import type { StreamSlot } from "../calls/stream.ts";
import type { Host, Status } from "../ports.ts";
import { ignore, type Operation } from "../task.ts";

/** A stream may miss this many heartbeats. The limit doubles when it is exceeded, in case the link is congested. */
const FIRST_LIMIT = 2;
const MAX_LIMIT = 32;
const SILENT: Status = { code: StatusCode.Unavailable, message: "the stream's connection is silent" };

type Source = Pick<StreamSlot<unknown>, "progress" | "isPaused">;

export class StreamSilence {
  readonly #host: Host;
  #limit = FIRST_LIMIT;
  #onSilent = ignore;
  #cancelTimer: Cancel = ignore;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Waits until the current stream has been silent for too long. */
  readonly exceeded: Operation<Status> = (done) => {
    this.#onSilent = () => done({ value: SILENT });
    return () => this.#cancelTimer();
  };

  /** Starts checking that the stream receives some data in every interval. */
  expect(source: Source, intervalMs: number, silentIntervals = 0): void {
    const { progress } = source;
    this.#cancelTimer = this.#host.after(intervalMs, () => {
      // A paused stream is not read, so its silence means nothing.
      if (progress !== source.progress || source.isPaused) return this.expect(source, intervalMs);
      if (silentIntervals < this.#limit) return this.expect(source, intervalMs, silentIntervals + 1);
      this.#limit = Math.min(2 * this.#limit, MAX_LIMIT);
      this.#onSilent();
    });
  }

  onHeartbeat(): void {
    this.#limit = Math.max(this.#limit - 1, FIRST_LIMIT);
  }
}

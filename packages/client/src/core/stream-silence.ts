/**
 * Notices that the socket of a stream has died, which the probes of `fetch` cannot show because they use other sockets.
 * Silence counts only while data is owed: once a snapshot has begun, or a member has agreed to send a watch heartbeats.
 * etcd and releases before 0.4.0 send none.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import type { Host, Status } from "./ports.ts";
import type { StreamSlot } from "./stream.ts";
import { ignore, type Operation } from "./task.ts";

/** A stream may miss this many heartbeats. The limit doubles when it is exceeded, in case the link is congested. */
const FIRST_LIMIT = 2;
const MAX_LIMIT = 32;
const SILENT: Status = { code: StatusCode.Unavailable, message: "the stream's connection is silent" };

type Source = Pick<StreamSlot<unknown>, "progress" | "isPaused">;

export class StreamSilence {
  readonly #host: Host;
  readonly #source: Source;
  #limit = FIRST_LIMIT;
  #onSilent = ignore;
  #cancelTimer: Cancel = ignore;

  constructor(host: Host, source: Source) {
    this.#host = host;
    this.#source = source;
  }

  /** Ends if the present stream falls silent. */
  readonly exceeded: Operation<Status> = (done) => {
    this.#onSilent = () => done({ value: SILENT });
    return () => this.#cancelTimer();
  };

  /** From now on the member owes some data at this interval. */
  expect(intervalMs: number, silentIntervals = 0): void {
    const { progress } = this.#source;
    this.#cancelTimer = this.#host.after(intervalMs, () => {
      // A consumer that has paused the stream does not read its heartbeats either.
      if (progress !== this.#source.progress || this.#source.isPaused) return this.expect(intervalMs);
      if (silentIntervals < this.#limit) return this.expect(intervalMs, silentIntervals + 1);
      this.#limit = Math.min(2 * this.#limit, MAX_LIMIT);
      this.#onSilent();
    });
  }

  onHeartbeat(): void {
    this.#limit = Math.max(this.#limit - 1, FIRST_LIMIT);
  }
}

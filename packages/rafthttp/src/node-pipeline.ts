/**
 * Sends single messages by POST /raft, like etcd's pipeline. It is used while no stream is connected, and for snapshots
 * whose data is all in the message. Messages wait in a bounded queue, and a few requests run at a time.
 */
import { RingQueue } from "@quorate/base";
import { encodeMessage, type Message } from "@quorate/proto";
import { type Identity, requestHeaders } from "./headers.ts";
import { checkPostAnswer, type Dialer, exchange } from "./node-request.ts";
import type { Limits, PeerStats } from "./options.ts";
import type { UrlPicker } from "./peer-state.ts";

export const PIPELINE_PATH = "/raft";

/**
 * A body above this size may need a longer timeout. On a slow link, the kernel buffers the body long before the peer
 * receives it, so the connection looks idle during the transfer.
 */
const LARGE_BYTES = 64 * 1024;
const MAX_BACKOFF_FACTOR = 64;

export type PipelineDeps = {
  readonly identity: Identity;
  readonly limits: Limits;
  readonly stats: PeerStats;
  readonly picker: UrlPicker;
  readonly dialer: Dialer;
  readonly onSent: (m: Message) => void;
  readonly onFailed: (m: Message, error: unknown) => void;
};

export class Pipeline {
  readonly #deps: PipelineDeps;
  readonly #queue: RingQueue<Message>;
  #active = 0;
  #closed = false;
  /**
   * The timeout for a large body, as a multiple of the read timeout. It doubles after a slow transfer fails, and
   * returns to 1 after a quick transfer succeeds.
   */
  #backoffFactor = 1;

  constructor(deps: PipelineDeps) {
    this.#deps = deps;
    this.#queue = new RingQueue(deps.limits.pipelineQueue);
  }

  /** Queues a message. Returns false if the queue is full. */
  send(m: Message): boolean {
    if (this.#closed || !this.#queue.push(m)) return false;
    this.#startWorker();
    return true;
  }

  /** Drops the queued messages; requests in flight finish by themselves. */
  close(): void {
    this.#closed = true;
    this.#queue.drain();
  }

  #startWorker(): void {
    if (this.#active >= this.#deps.limits.pipelineWorkers) return;
    const m = this.#queue.shift();
    if (m === undefined) return;
    this.#active++;
    this.#post(m).then(
      () => this.#done(() => this.#deps.onSent(m)),
      (error: unknown) => this.#done(() => this.#deps.onFailed(m, error)),
    );
  }

  #done(report: () => void): void {
    this.#active--;
    if (this.#closed) return;
    report();
    this.#startWorker();
  }

  async #post(m: Message): Promise<void> {
    const { identity, limits, picker, dialer, stats } = this.#deps;
    const url = picker.pick();
    const headers = { ...requestHeaders(identity), "Content-Type": "application/protobuf" };
    const body = encodeMessage(m);
    const isLarge = body.length > LARGE_BYTES;
    const backoffFactor = isLarge ? this.#backoffFactor : 1;
    const slowFromMs = performance.now() + limits.readTimeoutMs / 2;
    try {
      const answer = await exchange(dialer, {
        method: "POST",
        url,
        path: PIPELINE_PATH,
        headers,
        body,
        deadlineMs: backoffFactor * limits.readTimeoutMs,
      });
      checkPostAnswer(answer, url);
      if (isLarge && performance.now() < slowFromMs) this.#backoffFactor = 1;
    } catch (error) {
      if (isLarge && performance.now() > slowFromMs)
        this.#backoffFactor = Math.min(2 * backoffFactor, MAX_BACKOFF_FACTOR);
      stats.failures++;
      stats.sendFailures++;
      picker.unreachable(url);
      throw error;
    }
    stats.sentMessages++;
    stats.sentBytes += body.length;
  }
}

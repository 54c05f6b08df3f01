/**
 * Single messages by POST /raft, for when no stream is up, and for snapshots without a body of their own. A bounded
 * queue and a few requests at a time. etcd's pipeline.
 */
import { RingQueue } from "@quorate/base";
import { encodeMessage, type Message } from "@quorate/proto";
import { type Identity, requestHeaders } from "./headers.ts";
import { checkPostAnswer, type Dialer, exchange } from "./node-request.ts";
import type { Limits, PeerStats } from "./options.ts";
import type { UrlPicker } from "./peer-state.ts";

export const PIPELINE_PATH = "/raft";

/** A socket accepts a larger body long before a slow link has carried it, and then looks silent. */
const LARGE_BYTES = 64 * 1024;
const MAX_PATIENCE = 64;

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
  /** The limit for a large body, in read timeouts. It doubles when it is reached, until a transfer is quick again. */
  #patience = 1;

  constructor(deps: PipelineDeps) {
    this.#deps = deps;
    this.#queue = new RingQueue(deps.limits.pipelineQueue);
  }

  /** Queues a message; false if the queue is full. */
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
    const patience = isLarge ? this.#patience : 1;
    const slowFromMs = performance.now() + limits.readTimeoutMs / 2;
    try {
      const answer = await exchange(dialer, {
        method: "POST",
        url,
        path: PIPELINE_PATH,
        headers,
        body,
        deadlineMs: patience * limits.readTimeoutMs,
      });
      checkPostAnswer(answer, url);
      if (isLarge && performance.now() < slowFromMs) this.#patience = 1;
    } catch (error) {
      if (isLarge && performance.now() > slowFromMs) this.#patience = Math.min(2 * patience, MAX_PATIENCE);
      stats.failures++;
      stats.sendFailures++;
      picker.unreachable(url);
      throw error;
    }
    stats.sentMessages++;
    stats.sentBytes += body.length;
  }
}

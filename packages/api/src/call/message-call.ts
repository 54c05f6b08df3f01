/**
 * An implementation of `Call` for transports that pass each message as one byte array. The simulated network, tests and
 * embedding programs use it. It keeps the call's state, and writes responses to a `CallSink`.
 */

import { StatusCode } from "@quorate/base";
import type { Holding } from "../client-memory/holding.ts";
import type { ServedMethod } from "../gates/method-registry.ts";
import type { Call, Client } from "./call.ts";

/** Receives a call's responses and status. */
export type CallSink = {
  readonly message: (bytes: Uint8Array) => void;
  /** The call has ended. */
  readonly end: (code: StatusCode, message: string) => void;
  /** Bytes queued for the client. */
  readonly queuedBytes: () => number;
};

export type MessageCallOptions = {
  readonly client: Client;
  /** With this many bytes queued, the service should wait for a drain. */
  readonly maxQueuedBytes: number;
};

/** The most requests of a stream that are buffered while the call is paused. One more fails the call. */
const MAX_HELD = 4_096;

export class MessageCall implements Call<unknown, unknown> {
  onMessage: ((request: unknown) => void) | undefined = undefined;
  onEnd: (() => void) | undefined = undefined;
  onCancel: (() => void) | undefined = undefined;
  onDrain: (() => void) | undefined = undefined;
  holding: Holding | undefined = undefined;
  #client: Client;
  readonly #method: ServedMethod;
  readonly #sink: CallSink;
  readonly #maxQueuedBytes: number;
  #isFinished = false;
  #isPaused = false;
  #held: Uint8Array[] = [];
  /** True if the client ended its stream while the call was paused. `onEnd` then follows the held messages. */
  #isEnding = false;
  #sliced = new Uint8Array(0);
  #slicedBytes = 0;

  constructor(method: ServedMethod, sink: CallSink, { client, maxQueuedBytes }: MessageCallOptions) {
    this.#client = client;
    this.#method = method;
    this.#sink = sink;
    this.#maxQueuedBytes = maxQueuedBytes;
  }

  get client(): Client {
    return this.#client;
  }

  set client(client: Client) {
    this.#client = client;
  }

  get queuedBytes(): number {
    return this.#sink.queuedBytes();
  }

  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** Starts a client-streaming call. */
  open(): void {
    this.#method.onCall?.(this);
  }

  /**
   * Delivers the call's only request, or the next request of its stream.
   * @throws ProtoError
   */
  take(bytes: Uint8Array): void {
    if (this.#isFinished) return;
    const { definition, onRequest } = this.#method;
    if (onRequest !== undefined) return onRequest(definition.decodeRequest(bytes), this);
    if (!this.#isPaused) this.onMessage?.(definition.decodeRequest(bytes));
    else if (this.#held.length < MAX_HELD) this.#held.push(bytes);
    else this.fail(StatusCode.ResourceExhausted, "grpc: too much unread on this connection");
  }

  /** A streaming client has sent its last message. */
  takeEnd(): void {
    if (this.#isFinished) return;
    if (this.#isPaused) this.#isEnding = true;
    else this.onEnd?.();
  }

  /** The client is gone, or its deadline has passed. */
  cancel(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.holding?.release();
    this.onCancel?.();
  }

  /** The queued output has been sent. */
  drained(): void {
    if (!this.#isFinished) this.onDrain?.();
  }

  respond(response: unknown): void {
    if (this.#isFinished) return;
    this.#sink.message(this.#method.definition.encodeResponse(response));
    this.end();
  }

  /** Never defers a read. Only the calls of real transports do that. */
  defersRead(): boolean {
    return false;
  }

  /** A sliced response is sent as one message when it is complete. */
  respondSliced(byteLength: number): void {
    this.#sliced = new Uint8Array(byteLength);
    this.#slicedBytes = 0;
  }

  writeSlice(bytes: Uint8Array): boolean {
    if (this.#isFinished) return false;
    this.#sliced.set(bytes, this.#slicedBytes);
    this.#slicedBytes += bytes.length;
    if (this.#slicedBytes < this.#sliced.length) return true;
    this.#sink.message(this.#sliced);
    this.end();
    return false;
  }

  failSliced(code: StatusCode, message: string): boolean {
    this.fail(code, message);
    return false;
  }

  write(response: unknown): boolean {
    return this.writeBytes(this.#method.definition.encodeResponse(response));
  }

  writeBytes(bytes: Uint8Array): boolean {
    if (this.#isFinished) return false;
    this.#sink.message(bytes);
    return this.#sink.queuedBytes() < this.#maxQueuedBytes;
  }

  writeParts(head: Uint8Array, headBytes: number, body: Uint8Array): boolean {
    const bytes = new Uint8Array(headBytes + body.length);
    bytes.set(head.subarray(0, headBytes));
    bytes.set(body, headBytes);
    return this.writeBytes(bytes);
  }

  end(): void {
    this.fail(StatusCode.OK, "");
  }

  fail(code: StatusCode, message: string): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.holding?.release();
    this.#sink.end(code, message);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    while (!this.#isPaused && !this.#isFinished) {
      const next = this.#held.shift();
      if (next !== undefined) this.take(next);
      else {
        if (this.#isEnding) this.onEnd?.();
        this.#isEnding = false;
        return;
      }
    }
  }
}

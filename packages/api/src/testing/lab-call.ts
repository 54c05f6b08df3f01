/**
 * The client side of an in-memory call. Requests are delivered at once. Responses arrive a turn later, and not while
 * the client is paused, so a service sees backpressure as on a connection.
 */
import { StatusCode } from "@quorate/base";
import type { Method } from "@quorate/proto";
import { WatchedAnswers } from "@quorate/testkit";
import type { Client } from "../call/call.ts";
import { MessageCall } from "../call/message-call.ts";
import type { Status } from "../call/statuses.ts";
import type { ServedMethod } from "../gates/method-registry.ts";

/** The bytes in flight before a service must wait, like gRPC's initial window. */
const MAX_QUEUED_BYTES = 64 * 1024;

export class LabCall<Req, Res> extends WatchedAnswers<Res, Status> {
  readonly #method: Method<Req, Res>;
  readonly #call: MessageCall;
  #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  #last: Status | undefined;
  #isPaused = false;
  #isWaking = false;

  constructor(method: Method<Req, Res>, served: ServedMethod, client: Client) {
    super();
    this.#method = method;
    const sink = {
      message: (bytes: Uint8Array) => {
        this.#queue.push(bytes);
        this.#queuedBytes += bytes.length;
        this.#wake();
      },
      end: (code: StatusCode, message: string) => {
        this.#last = { code, message };
        this.#wake();
      },
      queuedBytes: () => this.#queuedBytes,
    };
    this.#call = new MessageCall(served, sink, { client, maxQueuedBytes: MAX_QUEUED_BYTES });
    this.#call.open();
  }

  write(request: Req): void {
    this.#call.take(this.#method.encodeRequest(request));
  }

  /** The client has sent its last request. */
  endRequests(): void {
    this.#call.takeEnd();
  }

  cancel(): void {
    if (this.status !== undefined) return;
    this.#call.cancel();
    this.#queue = [];
    this.end({ code: StatusCode.Canceled, message: "context canceled" });
  }

  /** Takes no responses until `resume`. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#wake();
  }

  #wake(): void {
    if (this.#isWaking || this.#isPaused) return;
    this.#isWaking = true;
    setImmediate(() => {
      this.#isWaking = false;
      this.#deliver();
    });
  }

  #deliver(): void {
    if (this.#isPaused || this.status !== undefined) return;
    const queue = this.#queue;
    const wasFull = this.#queuedBytes >= MAX_QUEUED_BYTES;
    this.#queue = [];
    this.#queuedBytes = 0;
    for (const bytes of queue) this.add(this.#method.decodeResponse(bytes));
    if (this.#last !== undefined) this.end(this.#last);
    else if (wasFull) this.#call.drained();
  }
}

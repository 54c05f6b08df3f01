/**
 * A call that arrived through the JSON gateway or the REST API. A `ResponseWriter` decides the format of its responses.
 * The call reserves memory before a large response is built. If the writer supports it, a long response is streamed in
 * slices.
 */

import {
  type CallSink,
  type Client,
  type Identities,
  MessageCall,
  type MethodRegistry,
  type ServedMethod,
  type StatusCode as ServiceCode,
} from "@quorate/api";
import { type Cancel, MAX_TIMER_MS, type Timers } from "@quorate/base";
import { type MethodObserver, type RunningWork, StatusCode } from "@quorate/grpc";
import type { ResponseStream } from "@quorate/http";

/** Once this many bytes are queued for a client, encoding pauses and the service must wait for the client to read. */
export const MAX_QUEUED_BYTES: number = 256 * 1024;
/** If a client leaves more response bytes than this unread, the server stops reading that client's requests. */
const MAX_UNREAD_BYTES = 1024 * 1024;

/** Turns a call's responses into an HTTP response. */
export interface ResponseWriter extends CallSink {
  /** Ends the response. It is called with the service's status, or with an HTTP-level error such as a deadline. */
  readonly end: (code: StatusCode, message: string) => void;
  /** Called when the queued output has been sent. */
  onDrain: () => void;
  /** While this is true, producers should wait for `onDrain`. */
  readonly isFull: boolean;
  /** Called when the call is passed to its gRPC service. */
  started(): void;
  /** Starts a response of `byteLength` bytes. The bytes are then passed in calls to `more`. */
  begin(byteLength: number): void;
  more(bytes: Uint8Array): void;
  /** Called when the client has read the queued output. */
  drained(): void;
  /** Called when the HTTP request has ended or the client has disconnected. Nothing more is written. */
  drop(): void;
}

export type HttpCallOptions = {
  readonly client: Client;
  readonly stream: ResponseStream;
  readonly observer?: MethodObserver | undefined;
};

export class HttpCall extends MessageCall {
  /** Called when requests may be accepted again. */
  onResume: () => void = () => {};
  /** Called when the call starts a cancellable wait, for example for a rate limit. */
  onWait: (() => void) | undefined = undefined;
  #isPaused = false;
  /** The request of `takeFirst`, while the call is paused. */
  #firstRequest: Uint8Array | undefined = undefined;
  readonly #writer: ResponseWriter;
  readonly #observer: MethodObserver | undefined;
  readonly #stream: ResponseStream;
  /** An HTTP/2 connection runs only a limited number of calls at once. This is the slot that this call occupies. */
  #work: RunningWork | undefined = undefined;
  /** True while a read waits for the memory of its response. */
  #isDeferred = false;
  /** What the service has set with `keep`. */
  #keptBytes = 0;
  /** The remaining bytes of a large response that is being written in slices. */
  #bytesLeft = 0;

  constructor(method: ServedMethod, writer: ResponseWriter, { client, stream, observer }: HttpCallOptions) {
    super(counting(method, writer), writer, { client, maxQueuedBytes: MAX_QUEUED_BYTES });
    this.#writer = writer;
    this.#stream = stream;
    this.#observer = observer;
    writer.onDrain = () => {
      this.#count();
      this.drained();
      this.onResume();
    };
  }

  /**
   * True if the service has paused the call or the client is not reading. Further requests must wait for `onResume`.
   */
  get isPaused(): boolean {
    return this.#isPaused || this.queuedBytes > MAX_UNREAD_BYTES;
  }

  override pause(): void {
    this.#isPaused = true;
  }

  override resume(): void {
    this.#isPaused = false;
    const request = this.#firstRequest;
    this.#firstRequest = undefined;
    if (request !== undefined) this.take(request);
    this.onResume();
  }

  /** Passes the first request to an opened call. A stream that waits for a starting member gets it when it resumes. */
  takeFirst(request: Uint8Array): void {
    if (this.#isPaused) this.#firstRequest = request;
    else this.take(request);
  }

  /**
   * Starts a call that has a single request, as soon as its connection's limits allow another call to run.
   * @param take passes the request to the call.
   */
  start(requestBytes: number, take: () => void): void {
    const { connection } = this.#stream;
    if (connection === undefined) return take();
    connection.schedule(requestBytes, (work) => {
      this.#work = work;
      if (!this.isFinished) take();
      // A cancellable call, such as Lock, may wait forever. Free its slot, so that it does not block other calls.
      if (this.isFinished || this.onCancel !== undefined) work.finish();
    });
  }

  settle(): void {
    this.#work?.finish();
    this.onWait?.();
  }

  override defersRead(byteLength = 0, again: () => void = () => {}): boolean {
    const resume = (): void => {
      this.#isDeferred = false;
      again();
    };
    this.#isDeferred = !this.isFinished && this.#stream.memory?.defersRead(byteLength, resume) === true;
    return this.#isDeferred;
  }

  keep(byteLength: number): void {
    this.#keptBytes = byteLength;
    this.#count();
  }

  /** Releases the call's resources, after the client has read the response or has disconnected. */
  over(): void {
    this.cancel();
    // Free the call's slot on the connection only if the call has really stopped. That is true if it was cancellable,
    // or was still waiting for response memory. Any other call keeps running, and frees the slot when it responds.
    if (this.onCancel !== undefined || this.#isDeferred) this.#work?.finish();
  }

  /** Reports the responses that the service and the writer have not yet passed to the stream. */
  #count(): void {
    const unwrittenBytes = Math.max(0, this.queuedBytes - this.#stream.queuedBytes());
    this.#stream.memory?.keep((this.isFinished ? 0 : this.#keptBytes) + unwrittenBytes);
  }

  /**
   * Fails the call for an HTTP-level reason, such as a deadline. Unlike `fail`, this also cancels the call, so that the
   * service releases resources such as watches.
   */
  refuse(code: StatusCode, message: string): void {
    if (this.isFinished) return;
    this.cancel();
    this.#writer.end(code, message);
  }

  /** Reports an error to the member's log, before the call ends with it. `message` must not quote the request. */
  reportFailure(message: string): void {
    if (!this.isFinished) this.#observer?.failed?.(message, { peer: undefined, client: this.client });
  }

  override respond(response: unknown): void {
    this.#work?.finish();
    super.respond(response);
    this.#count();
  }

  override writeBytes(bytes: Uint8Array): boolean {
    const hasCapacity = super.writeBytes(bytes);
    this.#count();
    return hasCapacity;
  }

  override fail(code: ServiceCode, message: string): void {
    this.#work?.finish();
    if (code !== StatusCode.OK) this.reportFailure(message);
    super.fail(code, message);
  }

  override respondSliced(byteLength: number): void {
    this.#work?.finish();
    if (this.isFinished) return;
    this.#bytesLeft = byteLength;
    this.#writer.begin(byteLength);
  }

  override writeSlice(bytes: Uint8Array): boolean {
    if (this.isFinished) return false;
    this.#bytesLeft -= bytes.length;
    this.#writer.more(bytes);
    this.#count();
    if (this.#bytesLeft > 0) return !this.#writer.isFull;
    this.end();
    return false;
  }

  /**
   * Ends the call when the client's deadline passes.
   * @param timeoutMs Infinity for no deadline.
   */
  expireAfter(timeoutMs: number, timers: Timers): Cancel {
    return expireAfter(timeoutMs, timers, this);
  }
}

/**
 * Refuses a request when the client's deadline passes.
 * @param timeoutMs Infinity for no deadline.
 */
export function expireAfter(timeoutMs: number, timers: Timers, request: Pick<HttpCall, "refuse">): Cancel {
  if (!Number.isFinite(timeoutMs)) return () => {};
  return timers.after(Math.min(timeoutMs, MAX_TIMER_MS), () => {
    request.refuse(StatusCode.DeadlineExceeded, "context deadline exceeded");
  });
}

/** Wraps a method so that the metrics count a call only when it reaches its service. Malformed requests never do. */
function counting(method: ServedMethod, writer: ResponseWriter): ServedMethod {
  const { definition, onRequest, onCall } = method;
  return {
    definition,
    onRequest:
      onRequest &&
      ((request, call) => {
        writer.started();
        onRequest(request, call);
      }),
    onCall:
      onCall &&
      ((call) => {
        writer.started();
        onCall(call);
      }),
  };
}

/** What the HTTP APIs need from the method registry: the gRPC methods, their metrics observers, and authentication. */
export type HttpMethods = {
  /** Looks a method up by its gRPC path. */
  find(path: string): ServedMethod | undefined;
  observerOf?(path: string): MethodObserver | undefined;
  readonly identities: Pick<Identities, "areAsked" | "confirm">;
  readonly leaderGate: Pick<MethodRegistry["leaderGate"], "observeQuorum">;
  /** Whether keys are attached to a lease, on this member. */
  hasKeys(lease: bigint): boolean;
};

/** Reports one HTTP call to the gRPC metrics observer: its start, its responses, and its status, exactly once. */
export class CallReport {
  readonly #observer: MethodObserver | undefined;
  /** Returned by the observer at the start of the call, and passed back at its end. */
  #started: number | undefined = undefined;

  constructor(observer: MethodObserver | undefined) {
    this.#observer = observer;
  }

  started(): void {
    this.#started = this.#observer?.started();
  }

  sent(byteLength: number): void {
    this.#observer?.sent(byteLength);
  }

  handled(code: StatusCode): void {
    if (this.#started !== undefined) this.#observer?.handled(code, this.#started);
    this.#started = undefined;
  }
}

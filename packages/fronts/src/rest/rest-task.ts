/** A task carries out an authenticated request under /kv/ as gRPC calls, with the usual auth checks and limits. */
import type { Client } from "@quorate/api";
import { assert, type Timers } from "@quorate/base";
import type { MethodObserver, StatusCode } from "@quorate/grpc";
import type { ResponseStream } from "@quorate/http";
import { HttpCall, type HttpMethods, type ResponseWriter } from "../calls/http-call.ts";

export type TaskContext = {
  readonly client: Client;
  readonly stream: ResponseStream;
  readonly methods: HttpMethods;
  readonly timers: Timers;
};

export interface RestTask {
  start(): void;
  /** Called when the client has read the queued output. */
  drained(): void;
  /** Fails the request, unless it has been answered. */
  refuse(code: StatusCode, message: string): void;
  /** Called when the client has read the whole response, or has disconnected. */
  over(): void;
}

export type RestCall = {
  /** The gRPC path of the method. */
  readonly path: string;
  /** The request, encoded as protobuf. */
  readonly request: Uint8Array;
  readonly newWriter: (observer: MethodObserver | undefined) => ResponseWriter;
};

/** A task that makes a single gRPC call. The other tasks are built from several of these. */
export class CallTask implements RestTask {
  readonly call: HttpCall;
  readonly #request: Uint8Array;
  readonly #isClientStreaming: boolean;
  readonly #observer: MethodObserver | undefined;
  readonly #writer: ResponseWriter;

  constructor({ client, stream, methods }: TaskContext, { path, request, newWriter }: RestCall) {
    const method = methods.find(path);
    assert(method !== undefined, "the methods of /kv/ are served");
    this.#request = request;
    this.#isClientStreaming = method.definition.isClientStreaming;
    this.#observer = methods.observerOf?.(path);
    this.#writer = newWriter(this.#observer);
    this.call = new HttpCall(method, this.#writer, { client, stream, observer: this.#observer });
  }

  /** Starts the call. Unless it is client-streaming, it first waits until its connection may run another call. */
  start(): void {
    if (this.#isClientStreaming) this.startNow();
    else this.call.start(this.#request.length, () => this.startNow());
  }

  startNow(): void {
    this.call.open();
    this.#observer?.received(this.#request.length);
    this.call.takeFirst(this.#request);
  }

  drained(): void {
    this.#writer.drained();
  }

  refuse(code: StatusCode, message: string): void {
    this.call.refuse(code, message);
  }

  over(): void {
    this.call.over();
    this.#writer.drop();
  }
}

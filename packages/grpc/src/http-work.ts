/**
 * Adds a plain HTTP request to the `Workload` of its connection, which queues and limits the request like a gRPC call.
 * The request counts as running until its handler has finished, even if the client resets the stream earlier.
 */
import type { CallContext, Exchange } from "./call-context.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";
import type { Waiting } from "./workload.ts";

/** The handle that a handler receives when its request starts to run. */
export type RunningWork = {
  /** Stops counting the request as running. Call it when the handler has responded or has become cancellable. */
  finish(): void;
};

export class HttpWork implements Waiting, RunningWork {
  readonly #context: CallContext;
  readonly #requestBytes: number;
  readonly #handle: (work: RunningWork) => void;
  #state: "waiting" | "running" | "finished" = "waiting";

  constructor(context: CallContext, requestBytes: number, handle: (work: RunningWork) => void) {
    this.#context = context;
    this.#requestBytes = requestBytes;
    this.#handle = handle;
    context.connection.intake.holdWhole(requestBytes);
  }

  /**
   * Runs the handler, or queues it if the connection is busy. If the queue is full, refuses the stream as retryable.
   */
  start(stream: Stream<Exchange>): void {
    const { workload, connection } = this.#context;
    if (!workload.isFull) return this.run();
    if (workload.wait(this)) return;
    connection.cancel(stream, ErrorCode.RefusedStream);
    stream.owner?.onReset(ErrorCode.RefusedStream, false);
  }

  run(): void {
    this.#state = "running";
    this.#context.workload.begin(false);
    this.#handle(this);
  }

  /** Called when the client no longer waits for the response. A running handler must still call `finish`. */
  cancel(): void {
    this.#context.workload.forget(this);
    if (this.#state === "waiting") this.finish();
  }

  finish(): void {
    const state = this.#state;
    if (state === "finished") return;
    this.#state = "finished";
    this.#context.connection.intake.holdWhole(-this.#requestBytes);
    if (state === "running") this.#context.workload.end(false);
  }
}

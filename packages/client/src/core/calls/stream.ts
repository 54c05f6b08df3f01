/** One attempt of a streaming call, as an operation that ends with the stream's status. */
import type { RpcMethod, Status, Stream } from "../ports.ts";
import { ignore, type Operation } from "../task.ts";
import type { Route } from "./retries.ts";

export type StreamAttempt<Req, Res> = {
  readonly method: RpcMethod<Req, Res>;
  readonly request: Req;
  /** Returns a status to end the attempt with, or undefined to continue. */
  readonly onMessage: (response: Res) => Status | undefined;
};

/** Holds the current stream of a call that is retried. If the consumer has paused it, the next stream starts paused. */
export class StreamSlot<Req> {
  #stream: Stream<Req> | undefined;
  #isPaused = false;

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get progress(): number | undefined {
    return this.#stream?.progress;
  }

  get heldBytes(): number {
    return this.#stream?.heldBytes ?? 0;
  }

  pause(): void {
    this.#isPaused = true;
    this.#stream?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#stream?.resume();
  }

  write(request: Req): void {
    this.#stream?.write(request);
  }

  open<Res>({ connection, headers }: Route, attempt: StreamAttempt<Req, Res>): Operation<Status> {
    return (done) => {
      let isOver = false;
      const cancel = (): void => {
        if (isOver) return;
        isOver = true;
        const stream = this.#stream;
        this.#stream = undefined;
        stream?.cancel();
      };
      const onEnd = (status: Status): void => {
        if (isOver) return;
        cancel();
        done({ value: status });
      };
      const onMessage = (response: Res): void => {
        if (isOver) return;
        if (!connection.channel.hasSocketPerCall) connection.responded();
        const status = attempt.onMessage(response);
        if (status !== undefined) onEnd(status);
      };
      const stream = connection.channel.stream(attempt.method, attempt.request, headers, { onMessage, onEnd });
      if (isOver) return ignore;
      this.#stream = stream;
      if (this.#isPaused) stream.pause();
      return cancel;
    };
  }
}

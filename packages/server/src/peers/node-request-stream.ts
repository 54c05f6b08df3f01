/**
 * The client side of a long-lived POST that carries one request at a time (see `request-stream.ts` in package http).
 */
import type { ClientRequest } from "node:http";
import { FrameReader, frameOf } from "@quorate/http";

type Done = (body: Uint8Array | undefined) => void;

export class RequestStream {
  readonly #outgoing: ClientRequest;
  readonly #frames = new FrameReader();
  /** The request timeout. It is restarted for each request, and does nothing if no request is pending when it fires. */
  readonly #timeout: NodeJS.Timeout;
  /** The callback for the next frame. The initial callback discards the server's greeting. */
  #waiting: Done | undefined = () => {};
  #state: "open" | "draining" | "closed" = "open";

  constructor(outgoing: ClientRequest, timeoutMs: number) {
    this.#outgoing = outgoing;
    this.#timeout = setTimeout(() => this.#waiting && this.close(), timeoutMs).unref();
    outgoing.on("error", this.close).on("close", this.close);
    outgoing.on("response", (incoming) => {
      incoming.on("error", this.close).on("end", this.close);
      if (incoming.statusCode === 200) incoming.on("data", (chunk: Uint8Array) => this.#receive(chunk));
      else this.close();
    });
    outgoing.setNoDelay(true);
    outgoing.flushHeaders();
  }

  get isReady(): boolean {
    return this.#state === "open" && this.#waiting === undefined;
  }

  /** Call it only while `isReady`. `done` gets undefined if the request fails or times out. */
  ask(body: Uint8Array, done: Done): void {
    this.#waiting = done;
    this.#timeout.refresh();
    this.#outgoing.write(frameOf(body));
  }

  /** Closes the stream once the running request has ended. */
  drain(): void {
    if (this.#waiting === undefined) this.close();
    else this.#state = "draining";
  }

  readonly close = (): void => {
    this.#state = "closed";
    clearTimeout(this.#timeout);
    this.#outgoing.destroy();
    this.#finish(undefined);
  };

  #receive(chunk: Uint8Array): void {
    const body = this.#waiting === undefined ? "invalid" : this.#frames.push(chunk);
    if (body === "incomplete") return;
    if (body !== "invalid") this.#finish(body);
    if (body === "invalid" || this.#state === "draining") this.close();
  }

  #finish(body: Uint8Array | undefined): void {
    const done = this.#waiting;
    this.#waiting = undefined;
    done?.(body);
  }
}

/**
 * Serves pipelined HTTP/1.1 requests one at a time, in order (RFC 9112, section 9.3.2). node:http emits such requests
 * all at once. If we served them at once, a read could overtake an earlier write, and all responses would be held in
 * memory. A handler could also miss a disconnect, because a queued response need not emit `close`.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** We stop reading from a connection while this many of its requests are waiting. */
const MAX_WAITING = 64;

class Pipeline {
  readonly #socket: Socket;
  #waiting = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
    // node:http resumes the socket after each request, so pause it again if the queue is still full.
    socket.on("resume", () => {
      if (this.#waiting >= MAX_WAITING) socket.pause();
    });
  }

  /** Calls `serve` once node:http assigns the socket to `response`, which it does after the previous response. */
  add(response: ServerResponse, serve: () => void): void {
    const socket = this.#socket;
    if (++this.#waiting === MAX_WAITING) socket.pause();
    response.once("socket", () => {
      if (this.#waiting-- === MAX_WAITING) socket.resume();
      // Serve one request per event loop turn, so that other connections are served in between.
      setImmediate(() => {
        if (!socket.destroyed) serve();
      });
    });
  }
}

const pipelines = new WeakMap<Socket, Pipeline>();

/** Calls `serve` when all earlier requests of the connection are answered, unless the connection closes first. */
export function serveInOrder({ socket }: IncomingMessage, response: ServerResponse, serve: () => void): void {
  if (response.socket !== null) return serve();
  const pipeline = pipelines.getOrInsertComputed(socket, () => new Pipeline(socket));
  pipeline.add(response, serve);
}

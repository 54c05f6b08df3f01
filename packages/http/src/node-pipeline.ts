/**
 * Serves pipelined HTTP/1.1 requests one at a time, in order (RFC 9112, section 9.3.2). node:http emits them all at
 * once: a read could overtake the write before it, all responses would be held in memory, and on Node 20 those that are
 * queued never emit `close`.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** With so many requests waiting, a connection is not read after its current chunk. */
const MAX_WAITING = 64;

class Pipeline {
  readonly #socket: Socket;
  #waiting = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
    // node:http resumes the socket after each request.
    socket.on("resume", () => {
      if (this.#waiting >= MAX_WAITING) socket.pause();
    });
  }

  /** A response gets the socket when the one before it has been sent. */
  add(response: ServerResponse, serve: () => void): void {
    const socket = this.#socket;
    if (++this.#waiting === MAX_WAITING) socket.pause();
    response.once("socket", () => {
      if (this.#waiting-- === MAX_WAITING) socket.resume();
      // One request in each turn, so that other connections are served in between.
      setImmediate(() => {
        if (!socket.destroyed) serve();
      });
    });
  }
}

const pipelines = new WeakMap<Socket, Pipeline>();

/** Calls `serve` when all earlier requests of the connection are answered, and never if it closes before. */
export function serveInOrder({ socket }: IncomingMessage, response: ServerResponse, serve: () => void): void {
  if (response.socket !== null) return serve();
  const pipeline = pipelines.get(socket) ?? new Pipeline(socket);
  pipelines.set(socket, pipeline);
  pipeline.add(response, serve);
}

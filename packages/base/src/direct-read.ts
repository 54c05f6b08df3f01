/**
 * Delivers a socket's data without Node's stream machinery, which spends an event and a tick on each chunk. That
 * overhead is as large as the cost of handling a short request.
 */

/** The part of Node's readable stream that this file uses. */
type Readable<Chunk> = {
  readonly readableFlowing: boolean | null;
  readonly readableLength: number;
  push(chunk: Chunk | null): boolean;
  on(event: "data", take: (chunk: Chunk) => void): unknown;
};

/**
 * Like `on("data", take)`, but `take` must be the socket's only reader. The end of the input, and data that arrives
 * while the socket is paused, still go through the stream.
 */
export function readDirectly<Chunk>(socket: Readable<Chunk>, take: (chunk: Chunk) => void): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk) => {
    if (chunk === null || socket.readableFlowing !== true || socket.readableLength > 0) return push(chunk);
    take(chunk);
    return true;
  };
  socket.on("data", take);
}

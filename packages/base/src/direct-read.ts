/** Reads a socket directly. Node's stream spends an event and a tick per chunk, as much as a short request takes. */

/** What is needed of a readable stream of Node. */
type Readable<Chunk> = {
  readonly readableFlowing: boolean | null;
  readonly readableLength: number;
  push(chunk: Chunk | null): boolean;
  on(event: "data", take: (chunk: Chunk) => void): unknown;
};

/** Like `on("data", take)`, for a socket's only reader. The end, and data while paused, go through the stream. */
export function readDirectly<Chunk>(socket: Readable<Chunk>, take: (chunk: Chunk) => void): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk) => {
    if (chunk === null || socket.readableFlowing !== true || socket.readableLength > 0) return push(chunk);
    take(chunk);
    return true;
  };
  socket.on("data", take);
}

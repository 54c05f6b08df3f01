/** Chunks of a socket without the stream in between, which spends an event and a tick on each: as much as a short request takes. */

/** What is needed of a readable stream of Node. */
type Readable<Chunk> = {
  readonly readableFlowing: boolean | null;
  readonly readableLength: number;
  push(chunk: Chunk | null): boolean;
  on(event: "data", take: (chunk: Chunk) => void): unknown;
};

/** As `on("data", take)`, for the only reader of a socket. Its end, and what comes while it is paused, go the stream's own way. */
export function readDirectly<Chunk>(socket: Readable<Chunk>, take: (chunk: Chunk) => void): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk) => {
    if (chunk === null || socket.readableFlowing !== true || socket.readableLength > 0) return push(chunk);
    take(chunk);
    return true;
  };
  socket.on("data", take);
}

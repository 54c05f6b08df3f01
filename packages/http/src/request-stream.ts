/**
 * Carries many requests for one path inside a single long-lived POST. That avoids the overhead of a separate HTTP
 * exchange for each request. Each request or response body is sent as a frame: a four-byte big-endian length, followed
 * by that many bytes. The client sends a request only after it has received the previous response. A frame has no
 * status code, so the connection is closed if the handler's status is not 200.
 */
import { ChunkQueue, EMPTY_BYTES } from "@quorate/base";
import { type Handler, MAX_BODY_BYTES, methodNotAllowed } from "./handler.ts";
import { respondNow, type StreamedPaths, type StreamHandler } from "./streamed.ts";

const LENGTH_BYTES = 4;

export function streamPathOf(path: string): string {
  return `${path}/stream`;
}

export function frameOf(body: Uint8Array): Uint8Array {
  const frame = new Uint8Array(LENGTH_BYTES + body.length);
  for (let i = 0; i < LENGTH_BYTES; i++) frame[i] = body.length >>> (8 * (LENGTH_BYTES - 1 - i));
  frame.set(body, LENGTH_BYTES);
  return frame;
}

/** Collects the chunks of one frame at a time. */
export class FrameReader {
  readonly #chunks = new ChunkQueue();
  /** The length of the body, from as many bytes of the prefix as have arrived. */
  #length = 0;

  /**
   * Adds a chunk, and returns the frame's body once it is complete. Returns "invalid" if the frame is too large. Extra
   * bytes after the frame are invalid too, because only one frame may be in flight.
   */
  push(chunk: Uint8Array): Uint8Array | "incomplete" | "invalid" {
    const chunks = this.#chunks;
    const prefixBytes = Math.min(chunk.length, LENGTH_BYTES - chunks.byteLength);
    for (let i = 0; i < prefixBytes; i++) this.#length = this.#length * 256 + chunk[i]!;
    chunks.push(chunk);
    const length = this.#length;
    if (chunks.byteLength < LENGTH_BYTES + length && length <= MAX_BODY_BYTES) return "incomplete";
    const bytes = chunks.takeAll();
    this.#length = 0;
    return length > MAX_BODY_BYTES || bytes.length > LENGTH_BYTES + length ? "invalid" : bytes.subarray(LENGTH_BYTES);
  }
}

/**
 * Serves `<path>/stream`, where one long POST carries many length-prefixed requests. `handler` receives each of them as
 * a POST to `path`, with the headers of the long POST.
 */
export function requestStreams(path: string, handler: Handler): StreamedPaths {
  const serve: StreamHandler = (head, stream) => {
    if (head.method !== "POST") return respondNow(stream, methodNotAllowed("POST"));
    const frames = new FrameReader();
    let isBusy = false;
    const data = (chunk: Uint8Array): void => {
      const body = isBusy || stream.queuedBytes() > MAX_BODY_BYTES ? "invalid" : frames.push(chunk);
      if (body === "incomplete") return;
      isBusy = true;
      if (body === "invalid") return stream.abort();
      handler({ ...head, path, body }, (response) => {
        if (response.status !== 200 || typeof response.body === "string") return stream.abort();
        isBusy = false;
        stream.write(frameOf(response.body), true);
      });
    };
    stream.head(200, []);
    // Send an empty frame at once, so that the client can verify that no proxy buffers the stream.
    stream.write(frameOf(EMPTY_BYTES), true);
    return { data, end: stream.abort, drained: () => {}, over: () => {} };
  };
  const streamPath = streamPathOf(path);
  return { owns: (asked) => asked === streamPath, serve, mayUpgrade: () => false };
}

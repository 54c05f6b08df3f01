/** Transport-independent types for handlers that stream their request and response bodies. */
import type { ExchangeMemory, SharedConnection } from "@quorate/grpc";
import { encodeUtf8 } from "@quorate/proto";
import type { HandlerResponse, Header, RequestHead } from "./handler.ts";

/** The response side of an exchange: the head, then the body, then `end` or `abort`. */
export type ResponseStream = {
  readonly head: (status: number, headers: readonly Header[]) => void;
  /**
   * Writes part of the body. The caller must not modify `bytes` afterwards.
   * @param endsMessage whether these bytes complete a message, which a WebSocket needs to know.
   */
  readonly write: (bytes: Uint8Array, endsMessage: boolean) => void;
  readonly end: () => void;
  /** Ends the response so that the client sees that it is truncated. */
  readonly abort: () => void;
  /** Bytes that the client has not read yet. */
  readonly queuedBytes: () => number;
  /** Pauses the request body until `resume`. Chunks in flight may still arrive. */
  readonly pause: () => void;
  readonly resume: () => void;
  /** It is absent if nothing limits the request's memory. */
  readonly memory?: ExchangeMemory | undefined;
  /** The connection that this request shares with concurrent requests. It is set only for HTTP/2. */
  readonly connection?: SharedConnection;
};

/** Receives the request body, and events of the response. */
export type StreamListener = {
  /** Receives a chunk of the request body. The listener may keep it, because it is not modified afterwards. */
  readonly data: (chunk: Uint8Array) => void;
  readonly end: () => void;
  /** The client has read what was written. */
  readonly drained: () => void;
  /** The response is complete, or the client is gone. Always called, and always last. */
  readonly over: () => void;
};

export type StreamHandler = (request: RequestHead, stream: ResponseStream) => StreamListener;

/** The paths that have a streaming handler. All others get buffered bodies. */
export type StreamedPaths = {
  readonly owns: (path: string) => boolean;
  readonly serve: StreamHandler;
  /** Returns true if the request may open a WebSocket. Browsers do not apply CORS here, so the server must decide. */
  readonly mayUpgrade: (request: RequestHead) => boolean;
};

/** Statuses whose responses have no body and no Content-Length. */
const NO_CONTENT: ReadonlySet<number> = new Set([204, 304]);

/** Sends a complete response, and discards the request body. */
export function respondNow(stream: ResponseStream, response: HandlerResponse): StreamListener {
  respondTo(stream, response);
  return { data: () => {}, end: () => {}, drained: () => {}, over: () => {} };
}

/** Sends a complete response on a stream. */
export function respondTo(stream: ResponseStream, { status, headers, body }: HandlerResponse): void {
  const bytes = typeof body === "string" ? encodeUtf8(body) : body;
  const length: readonly Header[] = NO_CONTENT.has(status) ? [] : [["Content-Length", String(bytes.length)]];
  stream.head(status, [...headers, ...length]);
  if (bytes.length > 0) stream.write(bytes, true);
  stream.end();
}

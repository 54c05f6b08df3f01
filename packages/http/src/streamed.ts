/** A handler whose requests and answers come in pieces, and the two ways that it needs, whatever carries them. */
import type { SharedConnection } from "@quorate/grpc";
import { encodeUtf8 } from "@quorate/proto";
import type { HandlerResponse, Header, RequestHead } from "./handler.ts";

/** The way back to a client: a head, then octets, then the end or a break. */
export type AnswerStream = {
  readonly head: (status: number, headers: readonly Header[]) => void;
  /** Octets that must not change any more. @param endsMessage the next ones belong to another message. */
  readonly write: (bytes: Uint8Array, endsMessage: boolean) => void;
  readonly end: () => void;
  /** Ends it so that the client sees that something is missing. */
  readonly abort: () => void;
  /** Octets that the client has not taken. */
  readonly queuedBytes: () => number;
  /** Nothing more of the request's body until `resume`; what is under way may still come. */
  readonly pause: () => void;
  readonly resume: () => void;
  /** Only HTTP/2 has it: other connections carry one request at a time. */
  readonly connection?: SharedConnection;
};

/** What takes the body of a request, and hears how the answer gets on. */
export type BodyTaker = {
  /** Octets that nobody changes any more. */
  readonly data: (chunk: Uint8Array) => void;
  readonly end: () => void;
  /** The client took what was written. */
  readonly drained: () => void;
  /** The exchange is over: answered, or its client is gone. It comes last, and always. */
  readonly over: () => void;
};

export type StreamHandler = (request: RequestHead, answer: AnswerStream) => BodyTaker;

/** The paths whose handler takes and gives bodies in pieces; the others have handlers for whole ones. */
export type StreamedPaths = {
  readonly owns: (path: string) => boolean;
  readonly serve: StreamHandler;
  /** Whether a browser's page may open a WebSocket, which no rule of CORS keeps it from. */
  readonly mayUpgrade: (request: RequestHead) => boolean;
};

/** Statuses whose answers have no body, not even an empty one. */
const NO_CONTENT: ReadonlySet<number> = new Set([204, 304]);

/** Takes what nobody wants to read. */
export const NO_BODY: BodyTaker = { data: () => {}, end: () => {}, drained: () => {}, over: () => {} };

/** Answers with what a handler would say. */
export function respondTo(answer: AnswerStream, { status, headers, body }: HandlerResponse): void {
  const bytes = typeof body === "string" ? encodeUtf8(body) : body;
  const length: readonly Header[] = NO_CONTENT.has(status) ? [] : [["Content-Length", String(bytes.length)]];
  answer.head(status, [...headers, ...length]);
  if (bytes.length > 0) answer.write(bytes, true);
  answer.end();
}

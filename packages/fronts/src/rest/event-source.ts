/**
 * Keeps a browser's EventSource alive. It reconnects after a failed connection, and after a stream that has ended, but
 * never after an error status. So a failure that will pass is reported to it as an empty stream.
 */
import { StatusCode } from "@quorate/grpc";
import type { HandlerResponse, Header, RequestHead } from "@quorate/http";
import { restFailure } from "./rest-status.ts";

export const EVENT_STREAM_HEADERS: readonly Header[] = [
  ["Content-Type", "text/event-stream"],
  ["Cache-Control", "no-store"],
  // Keeps nginx from buffering events.
  ["X-Accel-Buffering", "no"],
];

const TEMPORARY: readonly StatusCode[] = [
  StatusCode.Unavailable,
  StatusCode.DeadlineExceeded,
  StatusCode.ResourceExhausted,
];

export function isEventSource({ header }: Pick<RequestHead, "header">): boolean {
  return header("accept") === "text/event-stream";
}

/** An empty stream, with the cause in a comment. */
export function askToReconnect(cause: string): HandlerResponse {
  return { status: 200, headers: EVENT_STREAM_HEADERS, body: `: ${cause.replaceAll(/[\r\n]/g, " ")}\n\n` };
}

/** The response to a watch that fails before its first event. */
export function watchFailure(head: Pick<RequestHead, "header">, code: StatusCode, message: string): HandlerResponse {
  return isEventSource(head) && TEMPORARY.includes(code) ? askToReconnect(message) : restFailure(code, message);
}

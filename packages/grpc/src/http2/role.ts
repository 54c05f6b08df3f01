/** The interface between an HTTP/2 connection and the gRPC layer above it. */
import type { HeaderList } from "../hpack/decoder.ts";
import type { ErrorCode } from "./frame.ts";
import type { Stream } from "./stream.ts";

/** The events that a connection reports to its server or client. `C` is a call, `H` a parsed header list. */
export interface Role<C, H> {
  /** Headers arrived. They begin a request or response, or end it if `isTrailers` is true. */
  onHeaders(stream: Stream<C>, list: HeaderList<H>, isEnd: boolean, isTrailers: boolean): void;
  /** Payload bytes [start, end) arrived. Call `consume` to return them to the flow-control window. */
  onData(stream: Stream<C>, bytes: Uint8Array, start: number, end: number, isEnd: boolean): void;
  /** The stream was reset and is closed. Either the peer reset it, or we did because the peer broke a rule. */
  onReset(stream: Stream<C>, code: ErrorCode, isByPeer: boolean): void;
  /** The stream has closed, for any reason except the end of the connection. */
  onStreamClosed(stream: Stream<C>): void;
  /** Called when all data that was queued on the stream has been sent. */
  onDrained(stream: Stream<C>): void;
  /** Called at the end of an event loop turn, after queued data was sent as far as the windows allow. */
  onFlush(): void;
  /** The peer will not process streams with an ID above `lastStreamId`. */
  onGoaway(lastStreamId: number, code: ErrorCode, debug: string): void;
  /** The peer's SETTINGS changed: a new stream may be allowed. */
  onCapacity(): void;
  /** The connection ended, and with it all its streams. */
  onClosed(): void;
  /** Bytes have joined a stream's send queue, or have been sent from it. */
  onQueueChanged?(stream: Stream<C>, hasSent: boolean): void;
}

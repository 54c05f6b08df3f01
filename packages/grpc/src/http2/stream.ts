/**
 * One stream: which halves are closed, its two windows, and its send queue. A plain record: only Connection and Intake
 * modify the receiving half, and only Sender and SendQueue the sending half.
 *
 *     open --END_STREAM sent--> half-closed (local) --END_STREAM received--+
 *       |                                                                  v
 *       +--END_STREAM received--> half-closed (remote) --END_STREAM sent-> closed <-- RST_STREAM from any state
 */

import type { Backlog, ChunkQueue } from "@quorate/base";
import type { HeaderField } from "../hpack/header-field.ts";
import type { Metadata } from "../metadata.ts";

/** What a server counts of a stream's responses, while there are any. `UnreadResponses` owns it. */
export type Unread = {
  /** The memory for a response that is being built. */
  reservedBytes: number;
  /** The bytes that count towards the connection's limit. */
  limitedBytes: number;
  readonly backlog: Backlog | undefined;
};

export class Stream<C> {
  readonly id: number;
  /** The call that this stream carries. */
  owner: C | undefined = undefined;
  /** END_STREAM was sent. */
  isLocalClosed = false;
  /** END_STREAM was received. */
  isRemoteClosed = false;
  /** The connection has removed the stream. Nothing more is sent or delivered on it. */
  isClosed = false;
  /** Bytes that we may send; negative after the peer shrank its INITIAL_WINDOW_SIZE. */
  sendWindow: number;
  /** Bytes that the peer may send. Invariant: receiveWindow + credit + bytes held = our window. */
  receiveWindow: number;
  /** Bytes that were consumed and not yet given back by WINDOW_UPDATE. */
  credit = 0;
  /** The stream carries a single request. Only such streams are throttled when too many bytes are buffered. */
  isOneRequest = false;
  /** True if this stream was given a full window while the connection was throttling requests (see intake.ts). */
  hasFullWindow = false;
  /** The value of content-length; -1 without one. */
  expectedBytes = -1;
  receivedBytes = 0;
  /**
   * Chunks that wait for window or for the socket. `queueOffset` bytes of the first chunk were already sent. Most
   * streams never need a queue.
   */
  queue: ChunkQueue | undefined = undefined;
  queueOffset = 0;
  /** True if nothing else refers to the queued chunks, so that each can be freed as soon as it is sent. */
  ownsQueue = false;
  queuedBytes = 0;
  /** The trailers that end the stream after its queued data. If the list is empty, a DATA frame ends the stream. */
  trailers: readonly HeaderField[] | undefined = undefined;
  /** True if the stream's call was told to stop writing, and must be notified when the send queue is empty. */
  wantsDrain = false;
  unread: Unread | undefined = undefined;
  /** What a server's `Workload` counts for this stream. */
  heapBytes = 0;
  metadata: Metadata | undefined = undefined;

  constructor(id: number, sendWindow: number, receiveWindow: number) {
    this.id = id;
    this.sendWindow = sendWindow;
    this.receiveWindow = receiveWindow;
  }
}

/**
 * One stream: which halves are closed, its two windows, and its send queue. A plain record: only Connection and Intake
 * modify the receiving half, and only Sender and SendQueue the sending half.
 *
 *     open --END_STREAM sent--> half-closed (local) --END_STREAM received--+
 *       |                                                                  v
 *       +--END_STREAM received--> half-closed (remote) --END_STREAM sent-> closed <-- RST_STREAM from any state
 */
import type { HeaderField } from "../hpack/header-field.ts";

export class Stream<C> {
  readonly id: number;
  /** The call that this stream carries. */
  owner: C | undefined = undefined;
  /** END_STREAM was sent. */
  isLocalClosed = false;
  /** END_STREAM was received. */
  isRemoteClosed = false;
  /** Not in the connection's map any more; nothing is sent or delivered. */
  isClosed = false;
  /** Bytes that we may send; negative after the peer shrank its INITIAL_WINDOW_SIZE. */
  sendWindow: number;
  /** Bytes that the peer may send. Invariant: receiveWindow + credit + bytes held = our window. */
  receiveWindow: number;
  /** Bytes that were consumed and not yet given back by WINDOW_UPDATE. */
  credit = 0;
  /** The peer sends a single message, so the stream can be made to wait when too much is held. */
  isOneRequest = false;
  /** It was given its whole window while new streams have a narrow one. */
  isOpened = false;
  /** The value of content-length; -1 without one. */
  expectedBytes = -1;
  receivedBytes = 0;
  /** Bytes that wait for a window or for the socket. The first `queueOffset` bytes of the first chunk are sent. */
  queue: Uint8Array[] = NOTHING;
  queueOffset = 0;
  /** The stream is the sole owner of the queued bytes. */
  ownsQueue = false;
  queuedBytes = 0;
  /** Sent after the queue, ending the stream. An empty list ends it with an empty DATA frame. */
  trailers: readonly HeaderField[] | undefined = undefined;
  /** The owner was told to wait, and must be notified when the queue is empty. */
  wantsDrain = false;

  constructor(id: number, sendWindow: number, receiveWindow: number) {
    this.id = id;
    this.sendWindow = sendWindow;
    this.receiveWindow = receiveWindow;
  }
}

/** Shared by all streams that never had to wait; replaced before anything is pushed. */
const NOTHING: Uint8Array[] = [];
Object.freeze(NOTHING);

/**
 * The limits of a connection. They bound the memory and work that a peer can cause, not the rate of ordinary requests:
 * excess load waits. Only abuse closes a connection, and it does not affect the others.
 */

export type Limits = {
  /** The limit on the peer's open streams. etcd's default is 2^32 - 1, which means no limit. */
  readonly maxConcurrentStreams: number;
  /**
   * The size limit of a header list, where each field counts 32 extra bytes. We announce this limit in our SETTINGS. A
   * larger request gets HTTP status 431.
   */
  readonly maxHeaderListBytes: number;
  /**
   * The size limit of an encoded header block. A larger block closes the connection, because skipping it would leave
   * the HPACK table out of sync.
   */
  readonly maxHeaderBlockBytes: number;
  /** The limit on CONTINUATION frames in one header block (CVE-2024-27316). */
  readonly maxContinuationFrames: number;
  /** The time allowed for a header block. */
  readonly headerBlockTimeoutMs: number;
  /** The time allowed for the preface and the first SETTINGS. */
  readonly handshakeTimeoutMs: number;
  /** The time allowed for a plain HTTP request to arrive. Calls have only their own deadlines. */
  readonly httpRequestTimeoutMs: number;
  /**
   * The initial receive windows: per stream, and for the connection. With 256 KiB, a request of 1.5 MiB takes 6 round
   * trips, instead of 24 with grpc-go's 64 KiB. The connection's window is larger, so that one call cannot use it up.
   */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /** On a link with high latency, the stream and connection windows grow up to this size. */
  readonly maxWindowBytes: number;
  /** Limits the sum of all stream windows once they have grown beyond `streamWindowBytes`. */
  readonly maxGrownWindowsBytes: number;
  /**
   * The limit on the bytes of requests that are incomplete, queued or being processed. Above the limit, a client may
   * send only a few requests at a time. Memory use can therefore exceed the limit by at most 8 maximum-size requests
   * plus the connection's window.
   */
  readonly maxHeldBytes: number;
  /**
   * The limit on the buffered request bytes of all connections of a server together. Above it, each connection may
   * buffer only a few MiB. Large requests then wait on the client side, so they do not delay the disk writes of small
   * requests.
   */
  readonly maxHeldTogetherBytes: number;
  /**
   * The limit on the bytes of finished responses that the client has not read. Above the limit, the client's new calls
   * wait. Read requests with large responses already wait above half the limit. Running calls still add their
   * responses, so writes with large responses can exceed the limit. A client that does not read has no timeout here,
   * because TCP and keepalive pings detect a dead client.
   */
  readonly maxAnswerBytes: number;
  /**
   * The limit on the unread response bytes of a whole server. Above the limit, each connection may hold only a few MiB
   * of unread responses. Further read requests on that connection wait.
   */
  readonly maxAnswerTogetherBytes: number;
  /**
   * The limit on running calls whose handlers cannot be stopped. Further calls are queued. A call counts even after its
   * client has cancelled it (CVE-2023-44487, CVE-2025-8671).
   */
  readonly maxRunningCalls: number;
  /** The limit on calls that wait to run. Further calls are refused unprocessed, so that clients can retry. */
  readonly maxWaitingCalls: number;
  /**
   * The limits on running and waiting calls for all connections of a server together. Above `maxRunningTogether`, each
   * connection may still run a hundred calls, so that light clients do not wait behind heavy clients. Above
   * `maxWaitingTogether`, a call that would have to wait is refused.
   */
  readonly maxRunningTogether: number;
  readonly maxWaitingTogether: number;
  /** We stop reading from a socket while more than this many bytes wait to be written to it. */
  readonly maxWriteBufferBytes: number;
  /** The rate limit on stream errors that the peer causes: the burst size, and the sustained rate. */
  readonly faultBurst: number;
  readonly faultsPerSecond: number;
  /** The rate limit on SETTINGS frames: the burst size, and the sustained rate (CVE-2019-9515). */
  readonly settingsBurst: number;
  readonly settingsPerSecond: number;
  /**
   * The base limit on PRIORITY and unknown frames (CVE-2019-9513). It rises by eight for each stream that the peer
   * opens, and for each DATA frame and each 4 KiB that we send.
   */
  readonly ignoredFrameSlack: number;
  /** The limit on consecutive empty DATA frames that do not end their stream (CVE-2019-9518). */
  readonly maxEmptyDataFrames: number;
  /** The base limit on WINDOW_UPDATE frames. It rises with traffic, like `ignoredFrameSlack`. */
  readonly windowUpdateSlack: number;
};

export const DEFAULT_LIMITS: Limits = {
  maxConcurrentStreams: 2 ** 32 - 1,
  maxHeaderListBytes: 16 * 1024,
  maxHeaderBlockBytes: 32 * 1024,
  maxContinuationFrames: 8,
  headerBlockTimeoutMs: 5_000,
  handshakeTimeoutMs: 10_000,
  httpRequestTimeoutMs: 60_000,
  streamWindowBytes: 256 * 1024,
  connectionWindowBytes: 1024 * 1024,
  maxWindowBytes: 8 * 1024 * 1024,
  maxGrownWindowsBytes: 64 * 1024 * 1024,
  maxHeldBytes: 128 * 1024 * 1024,
  maxHeldTogetherBytes: 32 * 1024 * 1024,
  maxAnswerBytes: 64 * 1024 * 1024,
  maxAnswerTogetherBytes: 128 * 1024 * 1024,
  maxRunningCalls: 10_000,
  maxWaitingCalls: 100_000,
  maxRunningTogether: 5_000,
  maxWaitingTogether: 200_000,
  maxWriteBufferBytes: 1024 * 1024,
  faultBurst: 1_000,
  faultsPerSecond: 100,
  settingsBurst: 20,
  settingsPerSecond: 10,
  ignoredFrameSlack: 1_000,
  maxEmptyDataFrames: 20,
  windowUpdateSlack: 1_000,
};

/** The total usage of all connections of a server, which is compared with its limits. */
export type SharedUsage = {
  /** The request bytes that are held in memory. */
  bytes: number;
  /** The bytes of responses that are being built or that their clients have not read yet. */
  responseBytes: number;
  /** Running calls that cannot be cancelled, and calls queued behind them. */
  running: number;
  waiting: number;
};

export function newSharedUsage(): SharedUsage {
  return { bytes: 0, responseBytes: 0, running: 0, waiting: 0 };
}

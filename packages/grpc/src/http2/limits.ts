/**
 * The limits of a connection. They bound the memory and work that a peer can cause, not the rate of ordinary requests:
 * excess load waits. Only abuse closes a connection, and it does not affect the others.
 */

export type Limits = {
  /** Streams that the peer may have open; etcd's default is none (2^32 - 1). */
  readonly maxConcurrentStreams: number;
  /** The size of a header list, with 32 bytes added per field; advertised to the peer. A larger request gets 431. */
  readonly maxHeaderListBytes: number;
  /** The size of one encoded header block. Above it the table cannot be kept in sync, so the connection closes. */
  readonly maxHeaderBlockBytes: number;
  /** CONTINUATION frames of one header block (CVE-2024-27316). */
  readonly maxContinuationFrames: number;
  /** The time allowed for a header block. */
  readonly headerBlockTimeoutMs: number;
  /** The time allowed for the preface and the first SETTINGS. */
  readonly handshakeTimeoutMs: number;
  /** The time allowed for a plain HTTP request to arrive. Calls have only their own deadlines. */
  readonly httpRequestTimeoutMs: number;
  /** The initial receive windows: per stream, and for the connection. */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /** On a long link both grow up to this size. */
  readonly maxWindowBytes: number;
  /** Limits the sum of the streams' windows while they are larger than at first. */
  readonly maxGrownWindowsBytes: number;
  /**
   * Request bytes held: incomplete, queued or being processed. Above it clients may send only a few requests at a time,
   * so the excess is at most 8 maximum-size requests plus the connection's window.
   */
  readonly maxHeldBytes: number;
  /**
   * The same for all connections of a server. Above it each may hold a few MiB: large requests stay with their clients,
   * and small ones do not wait behind them for the disk.
   */
  readonly maxHeldTogetherBytes: number;
  /** Bytes of finished, unread responses. Above it the client's next calls wait; above half of it, large reads. */
  readonly maxAnswerBytes: number;
  /** Limits the unread response bytes of a whole server. Above it, reads wait on connections that hold a few MiB. */
  readonly maxAnswerTogetherBytes: number;
  /** Running calls that cannot be stopped, including cancelled ones (CVE-2023-44487, CVE-2025-8671). More wait. */
  readonly maxRunningCalls: number;
  /** The length of that queue. Further calls are refused unprocessed, so that clients can retry. */
  readonly maxWaitingCalls: number;
  /**
   * The same for all connections of a server. Above the first, each may still run a hundred calls, so that light
   * clients do not wait behind heavy ones. Above the second, a call is refused at once.
   */
  readonly maxRunningTogether: number;
  readonly maxWaitingTogether: number;
  /** Bytes that wait for the socket before we stop reading from it. */
  readonly maxWriteBufferBytes: number;
  /** Streams that we reset because the peer broke a rule on them: at once, and per second. */
  readonly faultBurst: number;
  readonly faultsPerSecond: number;
  /** SETTINGS frames at once, and per second (CVE-2019-9515). */
  readonly settingsBurst: number;
  readonly settingsPerSecond: number;
  /** PRIORITY and unknown frames (CVE-2019-9513) beyond the eight that each stream, DATA frame and 4 KiB sent allow. */
  readonly ignoredFrameSlack: number;
  /** Empty DATA frames in a row that do not end their stream (CVE-2019-9518). */
  readonly maxEmptyDataFrames: number;
  /** WINDOW_UPDATE frames beyond the same allowance. */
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
  /** Bytes of requests. */
  bytes: number;
  /** Bytes of responses that wait for their clients, or are being made. */
  responseBytes: number;
  /** Running calls that cannot be cancelled, and calls queued behind them. */
  running: number;
  waiting: number;
};

export function newSharedUsage(): SharedUsage {
  return { bytes: 0, responseBytes: 0, running: 0, waiting: 0 };
}

/**
 * Every bound of a connection, by name. They bound what a peer makes us hold and do, not how often it does something ordinary: what is too
 * much at once waits. Only what no client does at work ends a connection, and that costs the others nothing.
 */

export type Limits = {
  /** Streams that the peer may have open; etcd's default is none (2^32 - 1). */
  readonly maxConcurrentStreams: number;
  /** Octets of a header list, 32 added for each field; told to the peer. A request above it is answered with 431. */
  readonly maxHeaderListBytes: number;
  /** Octets of one encoded header block. Above it the table cannot be kept in step: the connection ends. */
  readonly maxHeaderBlockBytes: number;
  /** CONTINUATION frames of one header block (CVE-2024-27316). */
  readonly maxContinuationFrames: number;
  /** A header block is whole by then. */
  readonly headerBlockTimeoutMs: number;
  /** The preface and the first SETTINGS are here by then. */
  readonly handshakeTimeoutMs: number;
  /** A plain HTTP request is whole by then. Calls have all the time that their clients give them. */
  readonly httpRequestTimeoutMs: number;
  /** Octets that we let the peer send ahead: per stream, and for all together. */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /**
   * Octets of requests in our hands: unfinished, waiting or worked on. Beyond it clients are let send a few requests at a time, so that
   * there may be 8 largest requests and the connection's window more.
   */
  readonly maxHeldBytes: number;
  /**
   * The same in all connections of a server. Beyond it each may hold a few MiB: large requests wait with their clients, and small ones need not wait
   * behind them for the disk.
   */
  readonly maxHeldTogetherBytes: number;
  /** Octets of finished answers that wait for the client. Beyond it its next calls wait; beyond half of it, large reads. */
  readonly maxAnswerBytes: number;
  /** The same in all connections of a server. Beyond it the reads of a connection wait as soon as it holds a few MiB. */
  readonly maxAnswerTogetherBytes: number;
  /** Calls that work at once and cannot be stopped, cancelled ones among them (CVE-2023-44487, CVE-2025-8671). More wait. */
  readonly maxRunningCalls: number;
  /** Calls that wait for those; one more is refused, unseen, for its client to try again. */
  readonly maxWaitingCalls: number;
  /**
   * The same in all connections of a server. Beyond the first each may have a hundred that run, so that who asks for little need not wait behind who
   * asks for much; beyond the second a call is refused at once.
   */
  readonly maxRunningTogether: number;
  readonly maxWaitingTogether: number;
  /** Octets that wait for the socket before we stop reading from it. */
  readonly maxWriteBufferBytes: number;
  /** Streams that we reset because the peer broke a rule on them: at once, and per second. */
  readonly faultBurst: number;
  readonly faultsPerSecond: number;
  /** SETTINGS frames at once, and per second (CVE-2019-9515). */
  readonly settingsBurst: number;
  readonly settingsPerSecond: number;
  /** Frames that change nothing, PRIORITY and unknown types (CVE-2019-9513), beyond the eight that each stream and DATA frame are good for. */
  readonly ignoredFrameSlack: number;
  /** Empty DATA frames in a row that do not end their stream (CVE-2019-9518). */
  readonly maxEmptyDataFrames: number;
  /** WINDOW_UPDATE frames beyond as many. */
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

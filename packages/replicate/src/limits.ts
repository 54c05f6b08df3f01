/**
 * The sizes at which a replica evicts, splits or refuses something. Programs cannot change them. They are a value so
 * that the random schedules can make them tiny, and reach in a short run what takes days in production.
 */

export type Limits = {
  /** The remembered command ids. This is part of the protocol: replicas with different numbers would diverge. */
  readonly commandIds: number;
  /** The remembered sessions, of which each start of a replica begins one. This is part of the protocol too. */
  readonly sessions: number;
  /** The length of one result that is kept for retries. `resultsLength` is that of all together. */
  readonly resultLength: number;
  readonly resultsLength: number;
  /** The command ids that are serialized or parsed in one turn of the event loop. */
  readonly idsPerTurn: number;
  /** The commands that wait for their result at one replica, and their size. */
  readonly pendingCommands: number;
  readonly pendingBytes: number;
  /** The rate that a link is assumed to have at least, until it has shown more. */
  readonly slowBytesPerMs: number;
  /** Commands that are forwarded together are not split into smaller messages than this. */
  readonly forwardBytes: number;
  /** The entries in one message. `probeBytes` applies instead while the end of the follower's log is unknown. */
  readonly messageBytes: number;
  readonly probeBytes: number;
  readonly inflightMessages: number;
  readonly uncommittedBytes: number;
  /** The committed entries that raft hands out for applying at a time. */
  readonly appliedBytes: number;
  /** The entries that a leader keeps for a follower that is receiving a snapshot. */
  readonly retainedEntries: number;
  /** The default of `snapshotEvery` for a small state. */
  readonly snapshotEntries: number;
  /** A larger state raises that default to one entry for this many bytes, within the two limits of a long log. */
  readonly stateBytesPerEntry: number;
  readonly longLogEntries: number;
  readonly longLogBytes: number;
  /** The remembered indexes at which `apply` threw, an even number. One status has up to `reportedIndexes` of them. */
  readonly thrownIndexes: number;
  readonly reportedIndexes: number;
  /** The digests that are kept. A peer that lags further is not compared until it catches up. */
  readonly digests: number;
  /** A state of at least this size gets a file of its own. */
  readonly stateFileBytes: number;
  /** The data under one checksum, in a state file or a backup. Readers refuse more than the production value. */
  readonly blockBytes: number;
  /** The disk space that snapshots leave free. It covers what the WAL preallocates at once. */
  readonly logReserveBytes: number;
  /** How long a stop waits for the machine's `suspend`. */
  readonly suspendMs: number;
};

export const LIMITS: Limits = {
  commandIds: 100_000,
  sessions: 1_024,
  resultLength: 64 * 1024,
  resultsLength: 16 * 1024 * 1024,
  idsPerTurn: 2_000,
  pendingCommands: 16_384,
  pendingBytes: 1 << 30,
  slowBytesPerMs: 250,
  forwardBytes: 16 * 1024,
  messageBytes: 1024 * 1024,
  probeBytes: 16 * 1024,
  inflightMessages: 512,
  uncommittedBytes: 1 << 30,
  appliedBytes: 256 * 1024,
  retainedEntries: 500_000,
  snapshotEntries: 10_000,
  stateBytesPerEntry: 1024,
  longLogEntries: 500_000,
  longLogBytes: 128 * 1024 * 1024,
  thrownIndexes: 65_536,
  reportedIndexes: 2_000,
  digests: 64,
  stateFileBytes: 1024 * 1024,
  blockBytes: 256 * 1024,
  logReserveBytes: 10 * 1024 * 1024,
  suspendMs: 30_000,
};

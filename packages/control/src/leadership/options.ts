/** The thresholds and intervals for automatic leadership transfers. docs/adr/0010 gives the reasons. */

/**
 * The delays that a member measures: event loop, WAL sync, backend commit, and applying entries. If several are high,
 * the first in this list is reported as the cause, because it can inflate the later delays.
 */
export const SIGNALS = ["loop", "wal", "commit", "apply"] as const;
export type Signal = (typeof SIGNALS)[number];

/** The duration in milliseconds of each kind of delay. */
export type Delays = Readonly<Record<Signal, number>>;

export type LeaderTuning = {
  /** The length of a slot, the interval over which delays are averaged. Peers are polled at most once per slot. */
  readonly slotMs: number;
  /** The minimum for each kind of delay to count as slow, however fast the peers are. */
  readonly floorsMs: Delays;
  /** Before a leadership transfer, the leader must have led, and the target must have been connected, for this long. */
  readonly stableMs: number;
  /** The pause after a first automatic transfer. */
  readonly firstBackoffMs: number;
  /** The pause after a second automatic transfer. Further transfers double it. */
  readonly longBackoffMs: number;
  /** After an operator has moved the leadership, `--leader-priority` causes no transfer for this long. */
  readonly manualHoldMs: number;
};

export const DEFAULT_LEADER_TUNING: LeaderTuning = {
  slotMs: 1_000,
  floorsMs: { loop: 100, wal: 50, commit: 500, apply: 250 },
  stableMs: 10_000,
  firstBackoffMs: 30_000,
  longBackoffMs: 600_000,
  manualHoldMs: 300_000,
};

export type LeaderPolicyOptions = LeaderTuning & {
  /** The interval at which `tick` is called. */
  readonly tickMs: number;
  /** The election timeout. */
  readonly electionMs: number;
  /** The value of `--leader-priority`. */
  readonly priority: number;
  /** If false, the member measures and reports its delays, but never gives up its leadership. */
  readonly transfers: boolean;
};

/** The thresholds and times of the leader policy. docs/adr/0010 gives the reasons. */

/** The delays that a member measures. The first slow signal is blamed, because it can make later ones look slow. */
export const SIGNALS = ["loop", "wal", "commit", "apply"] as const;
export type Signal = (typeof SIGNALS)[number];

/** Milliseconds for each signal. */
export type Delays = Readonly<Record<Signal, number>>;

export type LeaderTuning = {
  /** Delays are averaged over slots of this length. It is also the interval of requests to the peers. */
  readonly slotMs: number;
  /** A delay below its floor is never slow, however fast the peers are. */
  readonly floorsMs: Delays;
  /** How long a leader must have led before it transfers, and how long its target must have been connected. */
  readonly stableMs: number;
  /** The pause after a first automatic transfer. */
  readonly firstBackoffMs: number;
  /** The pause after a second automatic transfer. Further transfers double it. */
  readonly longBackoffMs: number;
  /** How long an operator's transfer outweighs priorities. */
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
  /** The value of `--leader-priority`. */
  readonly priority: number;
  /** If false, the member measures and reports its delays, but never gives up its leadership. */
  readonly transfers: boolean;
};

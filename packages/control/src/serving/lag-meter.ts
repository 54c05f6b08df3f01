/**
 * Measures how far a member is behind its leader. A count of unapplied entries means nothing without the rate of
 * writes, so lag is measured as time. At each tick the meter notes the highest index that is known to be committed, and
 * drops the notes that the member has applied. The number of notes that remain is the lag in ticks.
 */
import type { LeaderPosition } from "@quorate/host";

/** A member that is `far` behind would soon let requests time out. */
export type Lag = "none" | "near" | "far";

export type LagLimits = { readonly nearTicks: number; readonly farTicks: number };

export class LagMeter {
  /** The result of the last tick. */
  lag: Lag = "none";
  readonly #limits: LagLimits;
  /** The commit index at each recent tick, oldest first, without those already applied. At most `farTicks` are kept. */
  readonly #marks: number[] = [];

  constructor(limits: LagLimits) {
    this.#limits = limits;
  }

  tick(
    { commitIndex, appliedIndex }: { readonly commitIndex: number; readonly appliedIndex: number },
    leader: Pick<LeaderPosition, "commitIndex" | "snapshotIndex">,
  ): void {
    const { nearTicks, farTicks } = this.#limits;
    const marks = this.#marks;
    marks.push(Math.max(commitIndex, leader.commitIndex, leader.snapshotIndex));
    while (marks.length > farTicks || (marks.length > 0 && marks[0]! <= appliedIndex)) marks.shift();
    // Nothing is applied until a snapshot is installed, so waiting longer than `nearTicks` for it counts as "far".
    // A shorter wait does not, because moving every watch takes longer than installing a small snapshot.
    const awaitsSnapshot = leader.snapshotIndex > appliedIndex;
    if (marks.length <= nearTicks) this.lag = "none";
    else this.lag = marks.length === farTicks || awaitsSnapshot ? "far" : "near";
  }
}

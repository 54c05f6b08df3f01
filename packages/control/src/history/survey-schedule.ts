/**
 * Decides when a member next surveys its peers for their history records. A healthy cluster should need no requests, so
 * a survey is due only after a change, after a survey that left a question open, or while there is no leader.
 */

/** The keeper checks the schedule at this interval, which is also the shortest pause between surveys. */
export const TICK_MS = 100;
/** The pause between surveys that change nothing doubles up to this limit. */
const MAX_PAUSE_MS = 60_000;
/** Without a leader, a member surveys this often, since its cluster may have been restored or forced without it. */
const LEADERLESS_PAUSE_MS = 3_000;

/** A "poll" is due only for lack of a leader. It does not lengthen the pause between "scheduled" surveys. */
export type SurveyReason = "scheduled" | "poll";

/** A change in any of these facts calls for a survey at once. */
export type ClusterFacts = {
  /** The member lacks a history ID, and knows a leader that can confirm its claim. */
  readonly wantsClaim: boolean;
  /** Maps each member that has published itself to the time at which it connected, or to 0 if it is not connected. */
  readonly connections: ReadonlyMap<bigint, number>;
};

export class SurveySchedule {
  /** The time of the next scheduled survey. It is 0 for "at once", and infinity if no survey is scheduled. */
  #dueMs = 0;
  /** The time at which the member polls, unless it has a leader or finishes a survey before then. */
  #pollMs = LEADERLESS_PAUSE_MS;
  /** The pause before an incomplete survey is repeated, between `TICK_MS` and `MAX_PAUSE_MS`. */
  #pauseMs = TICK_MS;
  #facts: ClusterFacts = { wantsClaim: false, connections: new Map() };

  observe(facts: ClusterFacts): void {
    if (!isSame(this.#facts, facts)) this.surveyNow();
    this.#facts = facts;
  }

  surveyNow(): void {
    this.#dueMs = 0;
    this.#pauseMs = TICK_MS;
  }

  surveyAfterPause(nowMs: number): void {
    this.#dueMs = Math.min(this.#dueMs, nowMs + this.#pauseMs);
  }

  postponePoll(nowMs: number): void {
    this.#pollMs = nowMs + LEADERLESS_PAUSE_MS;
  }

  /** If a survey is due, returns the reason. The caller must then run the survey and call `finish`. */
  takeDue(nowMs: number): SurveyReason | undefined {
    if (nowMs < Math.min(this.#dueMs, this.#pollMs)) return undefined;
    const reason = nowMs < this.#dueMs ? "poll" : "scheduled";
    this.#dueMs = Number.POSITIVE_INFINITY;
    return reason;
  }

  finish(reason: SurveyReason, isComplete: boolean, nowMs: number): void {
    this.postponePoll(nowMs);
    if (!isComplete) this.surveyAfterPause(nowMs);
    if (reason === "scheduled") this.#pauseMs = Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
  }
}

function isSame(a: ClusterFacts, b: ClusterFacts): boolean {
  if (a.wantsClaim !== b.wantsClaim || a.connections.size !== b.connections.size) return false;
  for (const [id, sinceMs] of a.connections) if (b.connections.get(id) !== sinceMs) return false;
  return true;
}

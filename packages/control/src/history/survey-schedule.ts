/**
 * Decides when a member next requests its peers' history records (a survey). A healthy cluster should need no requests,
 * so a survey is due only after a change, after an incomplete survey, or while there is no leader.
 */

/** `HistoryKeeper` checks the schedule at this interval. It is also the shortest pause between polls of the peers. */
export const TICK_MS = 100;
/** While polling the peers brings no change, the pause between polls doubles up to this limit. */
const MAX_PAUSE_MS = 60_000;
/**
 * A member without a leader polls its peers this often, because they may have formed a new cluster without it, by a
 * restore or with --force-new-cluster.
 */
const LEADERLESS_PAUSE_MS = 3_000;

/**
 * The reason for a survey. A "scheduled" survey follows a change or an incomplete result, and lengthens the back-off. A
 * "poll" survey runs periodically while there is no leader, and leaves the back-off unchanged.
 */
export type SurveyReason = "scheduled" | "poll";

/** When any of these facts changes, the member asks its peers for their history records at once. */
export type ClusterFacts = {
  /** True if the member lacks a history ID and knows a leader. Obtaining an ID requires a leader. */
  readonly wantsClaim: boolean;
  /** Maps each member that has ever started to the time at which it connected, or to 0 if it is not connected. */
  readonly connections: ReadonlyMap<bigint, number>;
};

export class SurveySchedule {
  /** When the peers are next asked for their records. It is 0 for "at once", and infinity if nothing is scheduled. */
  #dueMs = 0;
  /** When the peers are next asked because there is no leader. It keeps being postponed while there is a leader. */
  #pollMs = LEADERLESS_PAUSE_MS;
  /** The pause before the peers are asked again after an incomplete result, between `TICK_MS` and `MAX_PAUSE_MS`. */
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

  /** If it is time to ask the peers, returns the reason. The caller must then ask them and call `finish`. */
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

/**
 * Tracks requests that were sent to a former leader, so that lost requests fail early instead of timing out.
 *
 * Any such request that survived in the log is applied before the new leader's first entry. A request that is still
 * pending after that entry can succeed only if the former leader forwards it. A former leader that is alive forwards
 * requests quickly. So the pending requests fail after a short wait. They fail at once if the former leader's process
 * is known to have exited.
 */

export class LostProposals {
  readonly #patienceMs: number;
  /** The term of the current leader. */
  #term = 0;
  /** The last term whose leader is known to have exited. */
  #endedTerm = -1;
  /** True if some request in `#ids` went to a former leader that may be alive, and so may still forward it. */
  #mayBeForwarded = false;
  #ids: readonly bigint[] = [];
  #dueMs = Number.POSITIVE_INFINITY;

  /** @param patienceMs how long an old leader may take to forward its requests. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  /** The term of the leader that requests go to now. */
  get term(): number {
    return this.#term;
  }

  /**
   * Notes that requests go to the leader of `term` from now on.
   * @param sent the ids of the pending requests that were sent to earlier leaders.
   */
  replace(term: number, sent: readonly bigint[]): void {
    this.#mayBeForwarded = this.#endedTerm !== this.#term || (this.#mayBeForwarded && this.#ids.length > 0);
    this.#term = term;
    this.#ids = sent;
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  /** The current leader's process has exited. */
  leaderEnded(): void {
    this.#endedTerm = this.#term;
  }

  /** Called when the first entry of `term` is applied. Sets when the requests sent to earlier leaders will fail. */
  settle(term: number, nowMs: number): void {
    if (term !== this.#term) return;
    this.#dueMs = Math.min(this.#dueMs, this.#mayBeForwarded ? nowMs + this.#patienceMs : nowMs);
  }

  /** The requests to fail now. Some may have completed meanwhile. */
  takeDue(nowMs: number): readonly bigint[] {
    if (nowMs < this.#dueMs) return [];
    const ids = this.#ids;
    this.replace(this.#term, []);
    return ids;
  }
}

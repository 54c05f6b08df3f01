/**
 * Requests that went to a leader who has been replaced. Once the first entry of the next one is applied, so is everything that the log has of them.
 * What is still open then can only come if the old leader passes it on, which takes no time where it lives. So their clients soon hear that the
 * leader failed, instead of waiting until their own time is over. Where its process has ended, they hear it at once. It owns which requests these are.
 */

export class LostProposals {
  readonly #patienceMs: number;
  /** The term of the leader that counts. */
  #term = 0;
  /** The last term whose leader is known to have ended. */
  #endedTerm = -1;
  /** Whether a leader that may live has any of them. */
  #mayBePassedOn = false;
  #ids: readonly bigint[] = [];
  #dueMs = Number.POSITIVE_INFINITY;

  /** @param patienceMs how long an old leader may take to pass on what it got. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  /** The term of the leader to whom requests go now. */
  get term(): number {
    return this.#term;
  }

  /** Requests go to another leader from now on. @param sent all that went to those before and are open. */
  replace(term: number, sent: readonly bigint[]): void {
    this.#mayBePassedOn = this.#endedTerm !== this.#term || (this.#mayBePassedOn && this.#ids.length > 0);
    this.#term = term;
    this.#ids = sent;
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  /** The process of the leader that counts has ended. */
  leaderEnded(): void {
    this.#endedTerm = this.#term;
  }

  /** The first entry of a term is applied. */
  settle(term: number, nowMs: number): void {
    if (term !== this.#term) return;
    this.#dueMs = Math.min(this.#dueMs, this.#mayBePassedOn ? nowMs + this.#patienceMs : nowMs);
  }

  /** Those whose clients are to hear of it now. Some may have been answered meanwhile. */
  takeDue(nowMs: number): readonly bigint[] {
    if (nowMs < this.#dueMs) return [];
    const ids = this.#ids;
    this.replace(this.#term, []);
    return ids;
  }
}

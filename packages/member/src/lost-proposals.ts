/**
 * Tracks requests that went to a former leader. Once the next leader's first entry is applied, so are all of them that
 * reached the log. The rest can only succeed if the old leader forwards them, which is quick if it is alive. So their
 * clients soon get a leader failure instead of waiting for their timeout, and at once if its process has exited.
 */

export class LostProposals {
  readonly #patienceMs: number;
  /** The term of the current leader. */
  #term = 0;
  /** The last term whose leader is known to have exited. */
  #endedTerm = -1;
  /** Whether a leader that may be alive has any of them. */
  #mayBePassedOn = false;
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

  /** Requests go to another leader from now on. @param sent the open requests that went to earlier ones. */
  replace(term: number, sent: readonly bigint[]): void {
    this.#mayBePassedOn = this.#endedTerm !== this.#term || (this.#mayBePassedOn && this.#ids.length > 0);
    this.#term = term;
    this.#ids = sent;
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  /** The current leader's process has exited. */
  leaderEnded(): void {
    this.#endedTerm = this.#term;
  }

  /** The first entry of a term is applied. */
  settle(term: number, nowMs: number): void {
    if (term !== this.#term) return;
    this.#dueMs = Math.min(this.#dueMs, this.#mayBePassedOn ? nowMs + this.#patienceMs : nowMs);
  }

  /** The requests to fail now. Some may have completed meanwhile. */
  takeDue(nowMs: number): readonly bigint[] {
    if (nowMs < this.#dueMs) return [];
    const ids = this.#ids;
    this.replace(this.#term, []);
    return ids;
  }
}

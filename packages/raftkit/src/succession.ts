/**
 * Decides when this member campaigns after the leader's process has exited, without waiting for an election timeout. To
 * avoid a split vote, the voters take turns in the order of their ids. If a voter's log is too old to win, the next
 * voter tries.
 */

/** The ticks between the campaigns of two voters, which is enough time to win an election. */
const TICKS_APART = 3;

export class Succession {
  #ticksLeft = Number.POSITIVE_INFINITY;

  /**
   * Starts the countdown to this member's campaign.
   * @param voters the voters other than the former leader, possibly including this member.
   */
  begin(id: bigint, voters: readonly bigint[]): void {
    const place = voters.filter((voter) => voter < id).length;
    // Even the first voter waits for a tick, because the others grant no vote until they have noticed the leader's
    // exit.
    this.#ticksLeft = voters.includes(id) ? 1 + TICKS_APART * place : Number.POSITIVE_INFINITY;
  }

  /** Called once there is a leader. */
  end(): void {
    this.#ticksLeft = Number.POSITIVE_INFINITY;
  }

  /** Counts one tick. Returns true if this member should campaign now. */
  tick(): boolean {
    this.#ticksLeft--;
    if (this.#ticksLeft > 0) return false;
    this.end();
    return true;
  }
}

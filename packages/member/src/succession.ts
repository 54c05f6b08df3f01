/**
 * Decides when this member campaigns after the leader's process has exited, before any election timeout. The members
 * take turns to avoid a split vote; one whose log cannot win leaves it to the next.
 */

/** The gap between two turns: enough to win an election. */
const TICKS_APART = 3;

export class Succession {
  #ticksLeft = Number.POSITIVE_INFINITY;

  /** The leader is gone. @param voters the remaining ones, possibly including this member. */
  begin(id: bigint, voters: readonly bigint[]): void {
    const place = voters.filter((voter) => voter < id).length;
    // The first one waits a tick too: the others must notice the exit before they may vote.
    this.#ticksLeft = voters.includes(id) ? 1 + TICKS_APART * place : Number.POSITIVE_INFINITY;
  }

  /** Called once there is a leader. */
  end(): void {
    this.#ticksLeft = Number.POSITIVE_INFINITY;
  }

  /** Whether it is this member's turn now. */
  tick(): boolean {
    this.#ticksLeft--;
    if (this.#ticksLeft > 0) return false;
    this.end();
    return true;
  }
}

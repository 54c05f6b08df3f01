/**
 * Tracks which members have lost data, and decides whether another one may. Raft guarantees nothing once a majority of
 * the copies is gone, so the simulator must not go that far.
 *
 * - A member whose disk was damaged, wiped or rolled back is never relied on again, whether or not it notices.
 *   Only a member with a new id replaces it.
 * - A member may be damaged only if the intact voters remain a quorum. Each committed entry is on a quorum, so it
 *   then has an intact copy, and the intact voters can commit the replacement by themselves.
 *
 *   voters            1   2   3   4   5   7
 *   may be damaged    0   0   1   1   2   3     at once
 *
 * Invariant: the intact voters are a quorum of the configuration, provided that every damage and every membership
 * change is checked here first.
 */
import { assert } from "@quorate/base";

export class FaultAtlas {
  /** Every id that has ever been damaged. */
  readonly #damaged = new Set<bigint>();
  readonly #waiting = new Set<bigint>();

  /**
   * Whether this member may be damaged now.
   * @param voters the current configuration. During a membership change, check both the old and the new one.
   */
  mayDamage(id: bigint, voters: readonly bigint[]): boolean {
    if (this.#damaged.has(id)) return false;
    // Nothing relies on a learner's copy.
    if (!voters.includes(id)) return true;
    return isQuorum(this.#intactAmong(voters) - 1, voters.length);
  }

  /** Whether the intact members among these voters are a quorum. Check it before a membership change. */
  canDecide(voters: readonly bigint[]): boolean {
    return isQuorum(this.#intactAmong(voters), voters.length);
  }

  /** Marks a member as permanently damaged, and as waiting for its replacement. */
  damaged(id: bigint): void {
    this.#damaged.add(id);
    this.#waiting.add(id);
  }

  /** Its removal is committed. It stops waiting, but still counts as damaged. */
  replaced(id: bigint): void {
    const waited = this.#waiting.delete(id);
    assert(waited, "only what was damaged is replaced, and once");
  }

  isDamaged(id: bigint): boolean {
    return this.#damaged.has(id);
  }

  /** The members that wait for a replacement, in the order in which they were damaged. */
  get waiting(): readonly bigint[] {
    return [...this.#waiting];
  }

  #intactAmong(voters: readonly bigint[]): number {
    return voters.reduce((intact, id) => (this.#damaged.has(id) ? intact : intact + 1), 0);
  }
}

function isQuorum(count: number, voters: number): boolean {
  return count > voters / 2;
}

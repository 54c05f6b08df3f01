/**
 * Tells whether this replica's list of members is recent enough for a decision. The list is replicated state, so it is
 * out of date while the replica replays its log after a start, restores a snapshot, or lags. The replica cannot see all
 * of that by itself. But once a linearizable read has finished, the list has every change from before that read.
 */

export type RecentMembersDeps = {
  readonly now: () => number;
  readonly read: () => Promise<void>;
  /** Called after a successful read, so that the waiting decisions need not wait for the next tick. */
  readonly onConfirmed: () => void;
};

export class RecentMembers {
  readonly #deps: RecentMembersDeps;
  /** When the last successful read began. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  #isReading = false;

  constructor(deps: RecentMembersDeps) {
    this.#deps = deps;
  }

  /** Returns true if the list has all changes up to the given time. Otherwise it starts a read; ask again later. */
  confirm(ms: number): boolean {
    if (this.#confirmedMs >= ms) return true;
    if (!this.#isReading) void this.#read();
    return false;
  }

  async #read(): Promise<void> {
    const { now, read, onConfirmed } = this.#deps;
    const startedMs = now();
    this.#isReading = true;
    // A failure needs no report, because each caller asks again until its own timeout.
    const hasRead = await read().then(
      () => true,
      () => false,
    );
    this.#isReading = false;
    if (!hasRead) return;
    this.#confirmedMs = startedMs;
    onConfirmed();
  }
}

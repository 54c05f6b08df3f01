/**
 * Decides how many of a replica's commands may be in raft at a time.
 *
 * A command in the log cannot be recalled. If callers offer more than the cluster can do, an unlimited log grows until
 * every command is applied after its caller has given up. So only as many enter as can finish within a target time,
 * and the others wait at their own replica, where giving up costs nothing.
 *
 * The slowest resource may be any link, disk or machine. We need not know which, because each finished command shows
 * a rate that the cluster has at least: it and all commands ahead of it have passed in the time since it was sent. The
 * window is that rate times the target. While commands finish early it grows, and when they are late it shrinks.
 */

/** What a command is assumed to cost until one has been applied. */
const FIRST_COMMAND_MS = 10;
/** The weight of the newest slice in the mean cost of a command. */
const SLICE_WEIGHT = 0.25;
/** The share of a command's time that is not attributed to the distance, however that was measured. */
const JITTER = 1 / 32;
/** At this distance the first round trip may carry twice as much. That grows with the square. */
const DOUBLING_MS = 100;

/** Both count, since many small commands can exhaust the CPU and a few large ones a link. */
export type Amount = { readonly commands: number; readonly bytes: number };

export type SendWindowDeps = {
  readonly slowBytesPerMs: number;
  readonly memberCount: () => number;
};

export class SendWindow {
  readonly #deps: SendWindowDeps;
  #commandsPerMs = 0;
  #bytesPerMs = 0;
  /** The time of the last finished command. */
  #lastMs = 0;
  /** The mean time that this replica needs to apply a command. */
  #commandMs: number | undefined;

  constructor(deps: SendWindowDeps) {
    this.#deps = deps;
  }

  /**
   * A few commands show a low rate even in an idle cluster, if it is far away or its disks are slow. So a replica may
   * always use its share of what a slow link and its own machine can do. The further away it is, the more a
   * round trip of measuring costs its callers. So it assumes more, until it has seen a queue.
   */
  hasRoom({ commands, bytes }: Amount, targetMs: number, distanceMs: number): boolean {
    if (commands === 0) return true;
    const share = 1 / Math.max(1, this.#deps.memberCount());
    const trust = this.#lastMs < distanceMs + targetMs / 4 ? 1 + (distanceMs / DOUBLING_MS) ** 2 : 1;
    const commandsPerMs = Math.max(this.#commandsPerMs, share / (this.#commandMs ?? FIRST_COMMAND_MS / trust));
    const bytesPerMs = Math.max(this.#bytesPerMs, share * trust * this.#deps.slowBytesPerMs);
    return commands < commandsPerMs * targetMs && bytes < bytesPerMs * targetMs;
  }

  /**
   * The cluster has finished this amount within `ms`.
   * @param idleMs the part of that time in which nothing finished because of the distance. It does not count, or a
   *   distant replica would need more round trips to open its window than a caller has time for.
   */
  finished({ commands, bytes }: Amount, ms: number, idleMs: number): void {
    // The clock of a test may not have moved.
    const time = Math.max(ms - idleMs, ms * JITTER, 0.01);
    this.#lastMs = ms;
    this.#commandsPerMs = commands / time;
    this.#bytesPerMs = bytes / time;
  }

  /** Returns the time that this replica needs for so many commands. */
  msToApply(commands: number): number {
    return commands * (this.#commandMs ?? 0);
  }

  /** This replica has applied so many commands, from any replica, in `ms`. */
  applied(commands: number, ms: number): void {
    if (commands === 0) return;
    const mean = this.#commandMs ?? ms / commands;
    this.#commandMs = mean + SLICE_WEIGHT * (ms / commands - mean);
  }
}

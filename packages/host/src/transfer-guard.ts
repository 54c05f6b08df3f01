/**
 * Decides when a snapshot transfer to a read replica may start, and when to abort the transfer. A slow transfer does
 * harm in two ways. Other replicas have to wait for it. And the sender's backend cannot reuse freed pages during a
 * transfer, so the backend's file could grow until it reaches the quota.
 *
 * A limit on the growth per transfer would not be enough, because each retry would add to the growth of the previous
 * attempt. So all transfers share one ceiling for the file's size. The ceiling rises when more data is in use, but not
 * when transfers enlarge the file. Once the file is above the ceiling, any further growth aborts a transfer.
 *
 * The size is checked only periodically, so even an aborted transfer enlarges the file a little. Retries therefore stop
 * when the size is halfway between the ceiling and the quota. They resume after a defragmentation, or when writes
 * pause.
 */

/** How often to call a `TransferGuard`. */
export const GUARD_POLL_MS = 100;
/** A transfer ends once the replica has shown no sign of life for this long. */
const MAX_SILENCE_MS = 15_000;
/**
 * These fractions set the ceiling for the backend's size during transfers. The ceiling is the larger of two values:
 * `QUOTA_SHARE` of the quota, and the backend's normal size plus `HEADROOM_SHARE` of the remaining quota.
 */
const QUOTA_SHARE = 0.8;
const HEADROOM_SHARE = 0.25;
/** The pause before retrying a transfer that was aborted because the file grew. It doubles with each abort. */
const FIRST_PAUSE_MS = 5_000;
const MAX_PAUSE_MS = 600_000;

export type TransferView = {
  readonly now: () => number;
  readonly isConnected: (id: bigint) => boolean;
  readonly isReplica: (id: bigint) => boolean;
  readonly sizeBytes: () => number;
  readonly sizeInUseBytes: () => number;
  readonly revision: () => number;
  readonly quotaBytes: number;
};

/**
 * Returns the reason to abort the transfer, or undefined. Do not call it again once it has returned a reason.
 * @param progress a number that changes whenever the transfer advances, or the replica responds to anything.
 */
export type TransferGuard = (progress: number) => string | undefined;

type Pause = { readonly ms: number; readonly untilMs: number };

export class ReplicaTransfers {
  readonly #view: TransferView;
  /** The size of the backend's file before snapshot transfers made it grow. */
  #baseBytes = 0;
  /** The file's size at the last check. If the file is now smaller, it has been defragmented. */
  #seenBytes = Number.POSITIVE_INFINITY;
  /** The retry delay of each replica whose last transfer was aborted because the backend's file grew too much. */
  readonly #pauses = new Map<bigint, Pause>();
  /** The latest revision, and when it was first seen. This shows for how long nothing has been written. */
  #written = { revision: 0, atMs: 0 };

  constructor(view: TransferView) {
    this.#view = view;
  }

  mayStart(to: bigint): boolean {
    const { now, revision, sizeBytes, quotaBytes } = this.#view;
    const pause = this.#pauses.get(to);
    if (pause === undefined) return true;
    if (revision() !== this.#written.revision) this.#written = { revision: revision(), atMs: now() };
    if (now() - this.#written.atMs >= FIRST_PAUSE_MS) return true;
    return now() >= pause.untilMs && sizeBytes() <= (this.#updateCeiling() + quotaBytes) / 2;
  }

  /** Returns the abort check for a snapshot transfer that starts now, or undefined if `to` is not a read replica. */
  guard(to: bigint): TransferGuard | undefined {
    const { now, isConnected, isReplica, sizeBytes } = this.#view;
    if (!isReplica(to)) return undefined;
    const maxBytes = Math.max(this.#updateCeiling(), sizeBytes());
    const pauseMs = Math.min(2 * (this.#pauses.get(to)?.ms ?? FIRST_PAUSE_MS / 2), MAX_PAUSE_MS);
    for (const id of this.#pauses.keys()) if (id === to || !isReplica(id)) this.#pauses.delete(id);
    let alive = { progress: 0, atMs: now() };
    return (progress) => {
      if (progress !== alive.progress || isConnected(to)) alive = { progress, atMs: now() };
      if (sizeBytes() <= maxBytes)
        return now() - alive.atMs >= MAX_SILENCE_MS ? "the replica does not respond" : undefined;
      this.#pauses.set(to, { ms: pauseMs, untilMs: now() + pauseMs });
      return "the database has grown close to its quota during the transfer";
    };
  }

  #updateCeiling(): number {
    const { sizeBytes, sizeInUseBytes, quotaBytes } = this.#view;
    if (sizeBytes() < this.#seenBytes) this.#baseBytes = sizeBytes();
    this.#seenBytes = sizeBytes();
    const bytes = Math.max(this.#baseBytes, sizeInUseBytes());
    return Math.max(QUOTA_SHARE * quotaBytes, bytes + HEADROOM_SHARE * Math.max(0, quotaBytes - bytes));
  }
}

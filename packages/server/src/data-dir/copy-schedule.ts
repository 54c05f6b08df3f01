/**
 * Decides when `--etcd-copy=continuous` rewrites `member/snap/db`, the copy of the backend in etcd's format. The file
 * is rewritten soon after the member becomes idle, but rarely while the member is busy. The schedule also limits how
 * many bytes the copies write.
 */

/** A backend of up to this size is cheap to copy, so it is copied soon after every commit. */
export const SMALL_COPY_BYTES: number = 1024 * 1024;
/** The pause after a small copy is the copy's duration multiplied by this factor, within the two bounds below. */
const SMALL_PAUSE_FACTOR = 30;
const MIN_SMALL_PAUSE_MS = 500;
const MAX_SMALL_PAUSE_MS = 2_000;
/**
 * On a busy member, the pause after a large copy is the copy's duration multiplied by this factor. The pause is at
 * least `MIN_BUSY_PAUSE_MS`.
 */
const BUSY_PAUSE_FACTOR = 100;
const MIN_BUSY_PAUSE_MS = 60_000;
/** A member that has committed nothing for this long is idle. */
const IDLE_MS = 2_000;
/**
 * A token bucket limits the bytes that an idle member copies. Otherwise one small write every few seconds would cause a
 * full copy each time, and wear out the disk.
 */
const IDLE_BYTES_PER_MS = 1024;
const IDLE_BURST_BYTES = 512 * 1024 * 1024;

export class CopySchedule {
  #committedMs: number;
  #endedMs: number;
  #tookMs = 0;
  #tookBeforeMs = 0;
  /** The time at which the token bucket that limits copied bytes will be full again. */
  #refilledMs: number;
  /** The log index of a membership change that is not yet in the copied backend, or Infinity if there is none. */
  #membershipIndex = Number.POSITIVE_INFINITY;

  constructor(nowMs: number) {
    this.#committedMs = nowMs;
    this.#endedMs = nowMs - MIN_SMALL_PAUSE_MS;
    this.#refilledMs = nowMs;
  }

  committed(nowMs: number): void {
    this.#committedMs = nowMs;
  }

  membershipChanged(index: number): void {
    this.#membershipIndex = index;
  }

  get lacksMembership(): boolean {
    return Number.isFinite(this.#membershipIndex);
  }

  /**
   * Returns whether to start a new copy now, given the copy's size and applied index. After a membership change, a
   * small backend is copied immediately. If etcd were started on the old copy, it would disagree with its peers about
   * the quorum.
   */
  begin(bytes: number, index: number, nowMs: number): boolean {
    const hasNewMembership = index >= this.#membershipIndex;
    if (hasNewMembership) this.#membershipIndex = Number.POSITIVE_INFINITY;
    return (hasNewMembership && bytes <= SMALL_COPY_BYTES) || nowMs >= this.dueMs(bytes);
  }

  isIdle(nowMs: number): boolean {
    return nowMs >= this.#committedMs + IDLE_MS;
  }

  /** Records an attempt to copy the backend, successful or not. */
  copied(bytes: number, startedMs: number, endedMs: number): void {
    this.#endedMs = endedMs;
    this.#tookBeforeMs = this.#tookMs;
    this.#tookMs = endedMs - startedMs;
    const emptyMs = endedMs + IDLE_BURST_BYTES / IDLE_BYTES_PER_MS;
    this.#refilledMs = Math.min(Math.max(this.#refilledMs, endedMs) + bytes / IDLE_BYTES_PER_MS, emptyMs);
  }

  /** Returns the time at which the next copy is due, given its size. */
  dueMs(bytes: number): number {
    if (bytes <= SMALL_COPY_BYTES) {
      // Use the faster of the last two copies. One slow copy, such as a process's first, does not mean a slow disk.
      const tookMs = Math.min(this.#tookMs, this.#tookBeforeMs);
      const pauseMs = Math.max(MIN_SMALL_PAUSE_MS, tookMs * SMALL_PAUSE_FACTOR);
      return this.#endedMs + Math.min(pauseMs, MAX_SMALL_PAUSE_MS);
    }
    const busyMs = this.#endedMs + Math.max(MIN_BUSY_PAUSE_MS, this.#tookMs * BUSY_PAUSE_FACTOR);
    const affordableMs = this.#refilledMs - (IDLE_BURST_BYTES - bytes) / IDLE_BYTES_PER_MS;
    const idleMs = Math.max(this.#committedMs, this.#endedMs) + IDLE_MS;
    return Math.min(busyMs, Math.max(idleMs, affordableMs));
  }
}

/**
 * Decides when a snapshot is due, and which time goes into its file name. A fixed interval is not enough, because the
 * change log can have gaps and does not contain users and roles. The reasons for a snapshot are checked in this order:
 *
 *     missing   The end of the log cannot be restored, or the last snapshot's file is gone.
 *     interval  The interval has passed on the monotonic clock.
 *     clock     The wall clock was set back to well before the last snapshot.
 *     auth      Users or roles have changed. These snapshots have a rate limit.
 */
import type { Snapshot } from "../folder/names.ts";
import type { AuthState } from "../folder/summary.ts";
import { type Instant, monotonicOf, NEVER } from "./clock.ts";

/** A snapshot of the folder. `auth` is undefined if the file cannot be read. */
export type SavedSnapshot = Omit<Snapshot, "bytes"> & { readonly auth: AuthState | undefined };

/** A downloaded snapshot. `at` is when its first bytes arrived. */
export type TakenSnapshot = { readonly revision: number; readonly auth: AuthState; readonly at: Instant };

/** Why and since when a snapshot is due, and the auth state that the cluster had last reported. */
export type Due = {
  readonly reason: "missing" | "interval" | "clock" | "auth";
  readonly auth: AuthState | undefined;
  readonly sinceMs: number;
};

/** The rate limit for snapshots after auth changes: a burst of this many, and then one per `AUTH_INTERVAL_MS`. */
const AUTH_BURST = 10;
const AUTH_INTERVAL_MS = 60_000;
/** Setting the clock back by more than this triggers a snapshot. Smaller steps are ordinary corrections. */
const CLOCK_STEP_MS = 60_000;

export class SnapshotSchedule {
  readonly #intervalMs: number;
  /** The file name of the last snapshot. It is undefined while there is none. */
  #lastName: string | undefined;
  /** When the last snapshot was taken. */
  #last: Instant;
  /**
   * Two auth states count as saved: the state in the last snapshot, and the state that the cluster reported just before
   * that snapshot. etcd members can have different auth revisions, so the reported state might never equal the
   * snapshot's state.
   */
  #savedAuth: readonly (AuthState | undefined)[];
  /** The last monotonic time at which the saved users and roles were known to match the cluster's. */
  #authSavedMs: number;
  /** The cluster's last reported auth state. `isSettled` is true if the last two reports were equal. */
  #observed: { readonly auth: AuthState; readonly sentMs: number; readonly isSettled: boolean } | undefined;
  /** When a change of users or roles last triggered a snapshot that was then saved. */
  #authSnapshotMs = NEVER;
  /** When the rate limit will again allow a full burst of `AUTH_BURST` snapshots for auth changes. */
  #authRefilledMs = NEVER;

  constructor(intervalMs: number, last: SavedSnapshot | undefined, now: Instant) {
    this.#intervalMs = intervalMs;
    this.#lastName = last?.name;
    this.#last = { wallMs: last?.timeMs ?? 0, monotonicMs: monotonicOf(last?.timeMs, now) };
    this.#savedAuth = [last?.auth];
    this.#authSavedMs = this.#last.monotonicMs;
  }

  get last(): Instant {
    return this.#last;
  }

  /** The last monotonic time at which a snapshot is known to have had the cluster's users and roles. */
  get authSavedMs(): number {
    return this.#authSavedMs;
  }

  /** Records the cluster's auth state, from a request that was sent at the monotonic time `sentMs`. */
  observeAuth(auth: AuthState, sentMs: number): void {
    this.#observed = { auth, sentMs, isSettled: isSameAuth(auth, this.#observed?.auth) };
    if (this.#isSaved(auth)) this.#authSavedMs = sentMs;
  }

  /** Returns why a snapshot is due, if it is. `isRestorable` says whether the end of the log can be restored. */
  due(snapshots: readonly Snapshot[], isRestorable: boolean, now: Instant): Due | undefined {
    const isComplete = isRestorable && snapshots.some(({ name }) => name === this.#lastName);
    const reason = isComplete ? this.#reason(now) : "missing";
    return reason && { reason, auth: this.#observed?.auth, sinceMs: now.monotonicMs };
  }

  saved(name: string, { auth, at }: TakenSnapshot, due: Due): void {
    [this.#lastName, this.#last, this.#savedAuth] = [name, at, [auth, due.auth]];
    // The snapshot is certain to have the auth changes only up to the time when it became due. It may lack a change
    // between that time and the start of the download, so do not use `at`.
    this.#authSavedMs = Math.max(this.#authSavedMs, due.sinceMs);
    if (due.reason !== "auth") return;
    this.#authSnapshotMs = due.sinceMs;
    this.#authRefilledMs = Math.max(this.#authRefilledMs, due.sinceMs) + AUTH_INTERVAL_MS;
  }

  #reason(now: Instant): Due["reason"] | undefined {
    if (now.monotonicMs - this.#last.monotonicMs >= this.#intervalMs) return "interval";
    // The clock was set back. Take a new snapshot, because a restore to a time needs a snapshot with an earlier date.
    if (now.wallMs < this.#last.wallMs - CLOCK_STEP_MS) return "clock";
    return this.#isAuthDue(now.monotonicMs) ? "auth" : undefined;
  }

  /**
   * Returns true if a change of users or roles needs a snapshot now. The first change gets a snapshot at once. Further
   * changes wait until the auth state stops changing, or until `AUTH_INTERVAL_MS` has passed.
   */
  #isAuthDue(nowMs: number): boolean {
    const observed = this.#observed;
    if (observed === undefined || observed.sentMs < this.#last.monotonicMs || this.#isSaved(observed.auth))
      return false;
    if (this.#authRefilledMs - nowMs > (AUTH_BURST - 1) * AUTH_INTERVAL_MS) return false;
    return observed.isSettled || nowMs - this.#authSnapshotMs >= AUTH_INTERVAL_MS;
  }

  #isSaved(auth: AuthState): boolean {
    return this.#savedAuth.some((saved) => isSameAuth(auth, saved));
  }
}

/**
 * Returns the time for a snapshot's file name. This is normally the time when the snapshot was taken, and is never
 * earlier.
 *
 * Auth changes do not raise the revision, so two snapshots of one revision can have different users or roles. A restore
 * uses the snapshot with the later time. The new snapshot must therefore be dated after `last`, even if the clock was
 * set back.
 */
export function timeForName({ revision, auth, at }: TakenSnapshot, last: SavedSnapshot | undefined): number {
  const mustFollow = last?.revision === revision && !isSameAuth(auth, last.auth);
  return mustFollow ? Math.max(at.wallMs, last.timeMs + 1) : at.wallMs;
}

function isSameAuth(a: AuthState, b: AuthState | undefined): boolean {
  return a.enabled === b?.enabled && a.revision === b.revision;
}

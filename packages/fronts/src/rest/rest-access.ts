/**
 * Ends a watch under /kv/ when its user loses access. That happens if the user is deleted, gets a new password, or
 * loses the permission to read the keys. Other auth events do not end the watch, such as the expiry of its token or
 * changes to unrelated users and roles.
 */
import { type Cancel, EMPTY_BYTES, equalBytes, type Timers } from "@quorate/base";
import type { AuthStore } from "@quorate/machine";
import type { KeyRange } from "@quorate/mvcc";

/** Idle watches are checked at this interval. Active watches are also checked before each response. */
const CHECK_MS = 1_000;

export type Watcher = {
  /** Empty for an anonymous client. */
  readonly user: string;
  /** False if the user was authenticated by a client certificate. */
  readonly usesPassword: boolean;
  readonly range: KeyRange;
};

/** Tracks whether one open watch still has permission to read its keys. */
export type Grant = {
  /** Calls `onWithdrawn` and returns false if the access has ended. */
  readonly check: () => boolean;
  readonly close: () => void;
};

export class WatchGrants {
  /** This is a function, because installing a raft snapshot replaces the auth store. */
  readonly #authStore: () => AuthStore;
  readonly #timers: Timers;
  readonly #open = new Set<Grant>();
  #stopChecking: Cancel = () => {};

  constructor(authStore: () => AuthStore, timers: Timers) {
    this.#authStore = authStore;
    this.#timers = timers;
  }

  /** Starts to track auth changes for a watch. The Watch service does the initial permission check. */
  open(watcher: Watcher, onWithdrawn: () => void): Grant {
    const password = passwordOf(this.#authStore(), watcher).slice();
    let { revision, isEnabled } = this.#authStore();
    const check = (): boolean => {
      const auth = this.#authStore();
      if (auth.revision === revision && auth.isEnabled === isEnabled) return true;
      if (auth.isEnabled && !(mayRead(auth, watcher) && equalBytes(passwordOf(auth, watcher), password))) {
        onWithdrawn();
        return false;
      }
      ({ revision, isEnabled } = auth);
      return true;
    };
    const grant: Grant = { check, close: () => this.#close(grant) };
    if (this.#open.size === 0) this.#stopChecking = this.#timers.every(CHECK_MS, () => this.#checkAll());
    this.#open.add(grant);
    return grant;
  }

  #checkAll(): void {
    for (const grant of this.#open) if (!grant.check()) grant.close();
  }

  #close(grant: Grant): void {
    if (this.#open.delete(grant) && this.#open.size === 0) this.#stopChecking();
  }
}

/**
 * Returns the user's password hash. The hash has a random salt, so it changes even if the user is deleted and recreated
 * with the same password.
 */
function passwordOf(auth: AuthStore, { user, usesPassword }: Watcher): Uint8Array {
  return (usesPassword ? auth.user(user)?.password : undefined) ?? EMPTY_BYTES;
}

function mayRead(auth: AuthStore, { user, range }: Watcher): boolean {
  const access = auth.accessOf(user);
  return access !== undefined && (access.isRoot || access.reads.covers(range));
}

/** Suppresses repeated log lines. A recurring cause is logged once per peer, and a new cause is logged immediately. */

/** A cause that has not occurred for this long is logged again. */
const FORGET_MS = 60_000;
/** The maximum number of remembered causes. The least recent cause is dropped first. */
const MAX_CAUSES = 256;

export class LogDeduplicator {
  readonly #seen = new Map<string, { readonly who: string; atMs: number }>();

  /** Records the cause, and returns whether it should be logged. */
  isNews(who: string, cause: string, nowMs: number): boolean {
    const key = `${who} ${cause}`;
    const known = this.#seen.get(key);
    const isNews = known === undefined || nowMs - known.atMs > FORGET_MS;
    this.#seen.delete(key);
    this.#seen.set(key, { who, atMs: nowMs });
    const [oldest] = this.#seen.keys();
    if (this.#seen.size > MAX_CAUSES && oldest !== undefined) this.#seen.delete(oldest);
    return isNews;
  }

  /** Whether any cause was recorded for this peer recently. */
  knows(who: string, nowMs: number): boolean {
    return [...this.#seen.values()].some((seen) => seen.who === who && nowMs - seen.atMs <= FORGET_MS);
  }

  /** Resets log suppression for this peer. Returns true if any cause was recorded for it. */
  forget(who: string): boolean {
    const before = this.#seen.size;
    for (const [key, seen] of this.#seen) if (seen.who === who) this.#seen.delete(key);
    return this.#seen.size < before;
  }
}

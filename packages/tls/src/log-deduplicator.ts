/** Remembers what was said about whom, so that a cause that stays is told once and not at every attempt, and a new one at once. */

/** A cause that was not seen for so long is news again. */
const FORGET_MS = 60_000;
/** Causes that are remembered; of more the oldest are forgotten. */
const MAX_CAUSES = 256;

export class CauseMemory {
  readonly #seen = new Map<string, { readonly who: string; atMs: number }>();

  /** Whether this has to be said. */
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

  /** Whether anything was said of them lately. */
  knows(who: string, nowMs: number): boolean {
    return [...this.#seen.values()].some((seen) => seen.who === who && nowMs - seen.atMs <= FORGET_MS);
  }

  /** All is well with them: whatever comes next is news. */
  forget(who: string): void {
    for (const [key, seen] of this.#seen) if (seen.who === who) this.#seen.delete(key);
  }
}

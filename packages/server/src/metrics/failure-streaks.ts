/**
 * Tells a client that is stuck on an error from clients that recover from it. A rate cannot do that, because many
 * healthy clients renew many tokens. So we measure how long one address and token have kept getting the same error.
 */
import type { FailedCall } from "@quorate/api";

const PERSISTS_MS = 10_000;
/** A longer pause ends a streak. */
const MAX_PAUSE_MS = 6_000;
const MAX_STREAKS = 1_024;
/** The end of a token is its random part or its signature. */
const TOKEN_END = 32;

type Streak = { readonly firstMs: number; readonly lastMs: number };

export class FailureStreaks {
  /** The streak that was continued last is at the end. */
  readonly #streaks = new Map<string, Streak>();

  /** Records a failure, and returns whether its streak is long enough to be reported. */
  persists({ address, token, error }: FailedCall, nowMs: number): boolean {
    const key = [address, token?.slice(-TOKEN_END), error].join(" ");
    const before = this.#streaks.get(key);
    const firstMs = before !== undefined && nowMs - before.lastMs <= MAX_PAUSE_MS ? before.firstMs : nowMs;
    this.#streaks.delete(key);
    this.#streaks.set(key, { firstMs, lastMs: nowMs });
    if (this.#streaks.size > MAX_STREAKS) this.#streaks.delete(this.#streaks.keys().next().value!);
    return nowMs - firstMs >= PERSISTS_MS;
  }
}

/**
 * Tells a client that is stuck on an error from clients that recover from it. A rate cannot do that, because many
 * healthy clients renew many tokens. So we look for two kinds of loop at one address:
 * - In a fast loop, one token keeps getting the same error, almost without a pause.
 * - In a slow loop, the client returns after each pause with the very token or revision that was refused. The times
 *   alone would not prove that, because the healthy clients of one address can fail just as often.
 */
import type { FailedCall } from "@quorate/api";

const PERSISTS_MS = 10_000;
/** A longer pause ends a burst of failures. */
const MAX_BURST_PAUSE_MS = 6_000;
/** Several watches may share a revision, and notice its compaction at different times. So a few bursts are no loop. */
const MIN_BURSTS = 4;
/** A longer pause ends a slow loop. Its warning would not count as recurring anyway. */
const MAX_LOOP_PAUSE_MS = 300_000;
const MAX_STREAKS = 1_024;
/** The end of a token is its random part or its signature. */
const TOKEN_END = 32;
const ABOUT_TOKEN = /auth token|auth store/;

type Streak = { readonly firstMs: number; readonly lastMs: number; readonly bursts: number };

export class FailureStreaks {
  readonly #fast = new Streaks(MAX_BURST_PAUSE_MS);
  readonly #slow = new Streaks(MAX_LOOP_PAUSE_MS);

  /** Records a failure, and returns whether it is part of a loop that should be reported. */
  persists({ address, token, error, revision }: FailedCall, nowMs: number): boolean {
    const tokenEnd = token?.slice(-TOKEN_END);
    const refused = ABOUT_TOKEN.test(error) ? tokenEnd : revision;
    const { firstMs } = this.#fast.extend([address, tokenEnd, error].join(" "), nowMs);
    const bursts = refused === undefined ? 0 : this.#slow.extend([address, refused, error].join(" "), nowMs).bursts;
    return nowMs - firstMs >= PERSISTS_MS || bursts >= MIN_BURSTS;
  }
}

class Streaks {
  readonly #maxPauseMs: number;
  /** The streak that was continued last is at the end. */
  readonly #streaks = new Map<string, Streak>();

  /** @param maxPauseMs a longer pause ends a streak. */
  constructor(maxPauseMs: number) {
    this.#maxPauseMs = maxPauseMs;
  }

  extend(key: string, nowMs: number): Streak {
    const before = this.#streaks.get(key);
    const streak =
      before === undefined || nowMs - before.lastMs > this.#maxPauseMs
        ? { firstMs: nowMs, lastMs: nowMs, bursts: 1 }
        : { ...before, lastMs: nowMs, bursts: before.bursts + Number(nowMs - before.lastMs > MAX_BURST_PAUSE_MS) };
    this.#streaks.delete(key);
    this.#streaks.set(key, streak);
    if (this.#streaks.size > MAX_STREAKS) this.#streaks.delete(this.#streaks.keys().next().value!);
    return streak;
  }
}

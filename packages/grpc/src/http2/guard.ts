/**
 * Counts abusive behavior of a peer. Each method records one occurrence, and throws ENHANCE_YOUR_CALM above its limit.
 * Legitimate behavior is not counted, however frequent it is. For example, a cancelled call costs no more than any
 * other call, and `Workload` already limits calls.
 */
import { ConnectionError } from "./connection-error.ts";
import { ErrorCode } from "./frame.ts";
import type { Limits } from "./limits.ts";

/**
 * Useful traffic entitles the peer to send more WINDOW_UPDATE frames and more frames that we ignore. Each unit of
 * traffic raises both limits by this much. A unit is a stream that the peer opens, a DATA frame that we send, or 4 KiB
 * of data that we send.
 */
const FRAMES_EARNED = 8;

export class Guard {
  readonly #limits: Limits;
  readonly #now: () => number;
  readonly #faults: TokenBucket;
  readonly #settings: TokenBucket;
  #emptyData = 0;
  #windowUpdates = 0;
  #ignored = 0;

  constructor(limits: Limits, now: () => number) {
    this.#limits = limits;
    this.#now = now;
    this.#faults = new TokenBucket(limits.faultBurst, limits.faultsPerSecond);
    this.#settings = new TokenBucket(limits.settingsBurst, limits.settingsPerSecond);
  }

  /** Records that we reset a stream because the peer broke a rule on it. */
  fault(): void {
    if (!this.#faults.take(this.#now())) throw calm("too many faulty streams");
  }

  settings(): void {
    if (!this.#settings.take(this.#now())) throw calm("too many SETTINGS frames");
  }

  /** Records a frame that has no effect. The limit on such frames rises with `work`, a measure of useful traffic. */
  ignored(work: number): void {
    if (++this.#ignored > this.#limits.ignoredFrameSlack + work * FRAMES_EARNED)
      throw calm("too many frames that change nothing");
  }

  /** Records a DATA frame, to detect a flood of empty frames. */
  data(length: number, isEnd: boolean): void {
    if (length > 0 || isEnd) {
      this.#emptyData = 0;
      return;
    }
    if (++this.#emptyData > this.#limits.maxEmptyDataFrames) throw calm("too many empty DATA frames");
  }

  windowUpdate(work: number): void {
    if (++this.#windowUpdates > this.#limits.windowUpdateSlack + work * FRAMES_EARNED)
      throw calm("too many WINDOW_UPDATE frames");
  }
}

function calm(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.EnhanceYourCalm, message);
}

/** A token bucket with a capacity of `burst`, refilled at `perSecond`. The caller passes the time. */
class TokenBucket {
  readonly #burst: number;
  readonly #perMs: number;
  #tokens: number;
  #at = 0;

  constructor(burst: number, perSecond: number) {
    this.#burst = burst;
    this.#perMs = perSecond / 1000;
    this.#tokens = burst;
  }

  /** Takes a token. Returns false if the bucket is empty. */
  take(nowMs: number): boolean {
    this.#tokens = Math.min(this.#burst, this.#tokens + (nowMs - this.#at) * this.#perMs);
    this.#at = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }
}

/**
 * Limits the rate of warnings that others can cause. With one allowance for all, a harmless flood would hide the rare
 * warning that matters. So each cause of each kind (warning-kinds.ts) has its own allowance.
 */
import type { LogFields } from "./logger.ts";
import { RateLimiter } from "./rate-limiter.ts";
import { classify } from "./warning-kinds.ts";

/** A stranger can invent causes, so any further causes of a kind share one allowance. */
const MAX_CAUSES = 16;

type Allowances = { readonly byCause: Map<string, RateLimiter>; readonly shared: RateLimiter };

export class WarningLimiter {
  readonly #newLimiter: () => RateLimiter;
  /** The code fixes the kinds, so they need no bound. */
  readonly #kinds = new Map<string, Allowances>();

  /** At most `maxLines` of one cause in `windowMs`. */
  constructor(maxLines: number, windowMs: number) {
    this.#newLimiter = () => new RateLimiter(maxLines, windowMs);
  }

  /** Returns undefined to suppress the line. Otherwise returns how many lines of its cause were just suppressed. */
  admit(line: string, fields: LogFields, nowMs: number): number | undefined {
    const { kind, cause } = classify(line, fields);
    const allowances = this.#kinds.getOrInsertComputed(kind, () => ({
      byCause: new Map(),
      shared: this.#newLimiter(),
    }));
    return this.#limiterOf(cause, allowances, nowMs).admit(nowMs);
  }

  #limiterOf(cause: string, { byCause, shared }: Allowances, nowMs: number): RateLimiter {
    const known = byCause.get(cause);
    if (known !== undefined) return known;
    if (byCause.size === MAX_CAUSES) {
      const [idle] = [...byCause].find(([, limiter]) => limiter.hasWindowEnded(nowMs)) ?? [];
      if (idle === undefined) return shared;
      byCause.delete(idle);
    }
    const limiter = this.#newLimiter();
    byCause.set(cause, limiter);
    return limiter;
  }
}

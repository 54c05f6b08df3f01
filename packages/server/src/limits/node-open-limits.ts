/** Connects a member's limits to their file, the log and the metrics. */
import { type Account, type LimitOutcome, type LimitRule, Limits } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import { type LimitsStats, RateLimiter, type StructuredLogger } from "@quorate/telemetry";
import type { MemberServer } from "../member/node-member-server.ts";
import type { LimitsConfig } from "./limits-config.ts";
import { describeLimits, LimitsFile } from "./node-limits-file.ts";

const POLL_MS = 1_000;
/** Each rule logs each outcome at most once in this time. */
const LOG_INTERVAL_MS = 10_000;

const LINES: Readonly<Record<LimitOutcome, readonly [enforced: string, reported: string]>> = {
  delayed: ["delayed a call over a rate limit", "would delay a call over a rate limit"],
  queue_full: ["refused a call over a rate limit", "would refuse a call over a rate limit"],
  over_quota: ["refused a write over a quota", "would refuse a write over a quota"],
};

export class MemberLimits extends Limits {
  readonly #file: LimitsFile;
  readonly #stopPolling: Cancel;

  constructor(member: MemberServer, config: LimitsConfig, logger: StructuredLogger) {
    const log = new LimitLog(logger);
    super(member, (rule, outcome, account) => log.write(rule, outcome, account));
    this.setRules(config.rules);
    logger.info("loaded the limits", describeLimits(config));
    this.#file = new LimitsFile(config, logger, (rules) => {
      log.reset();
      this.setRules(rules);
    });
    this.#stopPolling = member.housekeeping.every(POLL_MS, () => {
      this.poll();
      this.#file.poll().catch((error: unknown) => member.fail(error));
    });
  }

  report(): LimitsStats {
    return { isFileValid: this.#file.isValid, rules: this.stats() };
  }

  override stop(): void {
    this.#stopPolling();
    super.stop();
  }
}

/** Logs who was limited, but no keys. */
class LimitLog {
  readonly #logger: StructuredLogger;
  readonly #paces = new Map<string, RateLimiter>();

  constructor(logger: StructuredLogger) {
    this.#logger = logger;
  }

  write({ name, isEnforced }: LimitRule, outcome: LimitOutcome, { method, user, origin }: Account): void {
    const id = `${outcome} ${name}`;
    const pace = this.#paces.get(id) ?? new RateLimiter(1, LOG_INTERVAL_MS);
    this.#paces.set(id, pace);
    const suppressed = pace.admit(performance.now());
    if (suppressed === undefined) return;
    const fields = { rule: name, method, user, address: origin.address, suppressed };
    this.#logger.warn(LINES[outcome][isEnforced ? 0 : 1], fields);
  }

  reset(): void {
    this.#paces.clear();
  }
}

/** Connects a member's limits to their file, the log and the metrics. */
import { type CallRecord, type LimitOutcome, type LimitRule, Limits } from "@quorate/api";
import type { RuleFileReport } from "@quorate/proto";
import { RateLimiter, warnOrCount } from "@quorate/telemetry";
import type { LimitsStats } from "../observe/metrics/limit-families.ts";
import { LIMITS_FORMAT, type LimitsConfig } from "./limits-file.ts";
import { type MonitorDeps, RuleMonitor } from "./node-rule-monitor.ts";

/** A rule logs each kind of delay or refusal at most once in this time. */
const LOG_INTERVAL_MS = 10_000;

const LINES: Readonly<Record<LimitOutcome, readonly [enforced: string, reported: string]>> = {
  delayed: ["delayed a call over a rate limit", "would delay a call over a rate limit"],
  queue_full: ["refused a call over a rate limit", "would refuse a call over a rate limit"],
  over_quota: ["refused a write over a quota", "would refuse a write over a quota"],
};

export class MemberLimits extends Limits {
  readonly #monitor: RuleMonitor<LimitRule>;

  constructor(source: LimitsConfig, deps: MonitorDeps) {
    const log = new LimitLog(deps.logger);
    super(deps.member, (rule, outcome, account) => log.write(rule, outcome, account));
    this.setRules(source.loaded.rules);
    const apply = (rules: readonly LimitRule[]): void => {
      log.reset();
      this.setRules(rules);
    };
    this.#monitor = new RuleMonitor({ ...deps, source, format: LIMITS_FORMAT, apply, onPoll: () => this.poll() });
  }

  isValid(): boolean {
    return this.#monitor.isValid;
  }

  report(): LimitsStats {
    return { isFileValid: this.#monitor.isValid, rules: this.stats() };
  }

  fileReport(): RuleFileReport {
    const rules = this.stats().map(({ rule, matched, counts }) => ({
      name: rule.name,
      action: rule.isEnforced ? "enforce" : "report",
      matched,
      delayed: counts.delayed,
      refused: counts.queue_full + counts.over_quota,
    }));
    return { ...this.#monitor.report(), rules };
  }

  override stop(): void {
    this.#monitor.stop();
    super.stop();
  }
}

/** Logs who was limited, but no keys. */
class LimitLog {
  readonly #logger: MonitorDeps["logger"];
  readonly #paces = new Map<string, RateLimiter>();

  constructor(logger: MonitorDeps["logger"]) {
    this.#logger = logger;
  }

  write({ name, isEnforced }: LimitRule, outcome: LimitOutcome, { method, user, origin }: CallRecord): void {
    const id = `${outcome} ${name}`;
    const pace = this.#paces.getOrInsertComputed(id, () => new RateLimiter(1, LOG_INTERVAL_MS));
    const suppressed = pace.admit(performance.now());
    const fields = { rule: name, method, user, address: origin.address, suppressed };
    warnOrCount(this.#logger, suppressed !== undefined, LINES[outcome][isEnforced ? 0 : 1], fields);
  }

  reset(): void {
    this.#paces.clear();
  }
}

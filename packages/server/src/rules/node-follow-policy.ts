/** Connects a member's audit log to the changes of its policy file. */
import type { AuditLog, AuditRule } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import { newRuleCounts, type RuleFileReport } from "@quorate/proto";
import { type MonitorDeps, RuleMonitor } from "./node-rule-monitor.ts";
import { POLICY_FORMAT } from "./policy-file.ts";
import type { RuleSource } from "./rule-set.ts";

type FollowedPolicy = {
  readonly isValid: () => boolean;
  readonly fileReport: () => RuleFileReport;
  readonly stop: Cancel;
};

export function followPolicy(source: RuleSource<AuditRule>, log: AuditLog, deps: MonitorDeps): FollowedPolicy {
  const monitor = new RuleMonitor({ ...deps, source, format: POLICY_FORMAT, apply: (rules) => log.setRules(rules) });
  return {
    stop: monitor.stop,
    isValid: () => monitor.isValid,
    fileReport: () => ({
      ...monitor.report(),
      rules: log.policy.counts().map((counts, i) => newRuleCounts({ name: `${i + 1}`, ...counts })),
    }),
  };
}

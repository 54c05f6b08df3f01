/** Makes a rule of the limits with only the fields that a test needs. */
import type { LimitRule } from "../limits/rules.ts";

export function newLimitRule(fields: Partial<LimitRule> & Pick<LimitRule, "name">): LimitRule {
  const conditions = { users: [], networks: [], prefixes: [], only: undefined };
  return { isEnforced: true, ...conditions, rate: undefined, quota: undefined, ...fields };
}

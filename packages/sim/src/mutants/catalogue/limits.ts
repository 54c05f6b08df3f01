/** Bugs in rate limits and prefix quotas. */
import type { Mutant } from "../mutant.ts";

const LIMITS = { limits: true };

export const LIMIT_MUTANTS: readonly Mutant[] = [
  {
    name: "limits-delay-exempt-calls",
    bug: "Keep-alives and deletions waited for a rate like other calls.",
    expects: "limits exempt",
    hint: LIMITS,
    module: "api/src/limits/limits.ts",
    find: "account.action.isExempt ? ADMITTED",
    replace: "false ? ADMITTED",
  },
  {
    name: "limits-before-permission",
    bug: "Calls that were later denied used up the rate of a prefix.",
    expects: "limits charge a stranger",
    hint: { ...LIMITS, workload: { users: 4 } },
    module: "api/src/gates/request-gates.ts",
    find: "this.#deps.limiter === undefined || account?.action.isExempt",
    replace: "true",
  },
  {
    name: "reload-forgets-delayed-calls",
    bug: "Calls that waited for a rule were never served after a reload had removed it.",
    expects: "limits left behind",
    hint: LIMITS,
    module: "api/src/limits/rates.ts",
    find: "cost: waiter.demand });",
    replace: "cost: waiter.demand }); if (waiter.dues.length === 0) waiter.queue.remove(waiter);",
  },
  {
    name: "usage-ignores-snapshot",
    bug: "A quota kept following the store that a received snapshot had replaced.",
    expects: "limits usage",
    hint: { ...LIMITS, favour: ["crash"], member: { snapshotCount: 10, catchUpEntries: 1 } },
    module: "api/src/limits/quotas.ts",
    find: "if (store === this.#store) return;",
    replace: "this.#store = store; return;",
  },
];

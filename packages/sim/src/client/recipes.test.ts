import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { checkHolders } from "../check/holder-check.ts";
import { checkRecipes } from "../check/recipe-check.ts";
import { replayLog } from "../check/replay.ts";
import { EXPIRING_PREFIX, type RecipeCall, type RecipeCallOf } from "../history/recipe-call.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import { type Profile, RECIPES } from "../plan/plan.ts";
import type { RunResult } from "../run/run-result.ts";
import { runPlan } from "../run/simulation.ts";
import { silentTraceSink } from "../trace/trace-event.ts";

const LEASES = { maxClockRate: 1, toleranceMs: 0, minTtlSeconds: 2, extendMs: 1_000 };
const START = { ms: 0, order: 0 };
const RUNS = new Map<Profile, RunResult>();

/** One member without faults, and clients that log in. */
function runOf(profile: Profile): RunResult {
  const plan = drawPlan(1, {
    ...{ voters: 1, spares: 0, only: [], durationMs: 8_000 },
    disk: { meanSyncMs: 0.5, maxSyncMs: 2 },
    member: { tickMs: 100, electionTicks: 10, clockRates: [1], memoryBytes: undefined, tokens: "shortLived" },
    workload: { profile, clients: 6, rate: 80, watchers: 0, users: 1, lockers: 0, candidates: 0, timeoutMs: 2_000 },
  });
  const run = RUNS.get(profile) ?? runPlan({ ...plan, faults: [] }, { trace: silentTraceSink });
  RUNS.set(profile, run);
  return run;
}

/** The rules that are broken if all calls of one kind are changed. */
function rulesAfter<K extends RecipeCall["kind"]>(
  profile: Profile,
  kind: K,
  change: (call: RecipeCallOf<K>) => Partial<RecipeCallOf<K>>,
): string[] {
  const { history, log } = runOf(profile);
  const recipeCalls = (history.recipeCalls ?? []).map((call) =>
    call.kind === kind ? { ...call, ...change(call as RecipeCallOf<K>) } : call,
  );
  return checkRecipes({ ...history, recipeCalls }, replayLog(log), LEASES).map(({ rule }) => rule);
}

describe("sim/client/recipes", () => {
  for (const profile of RECIPES) {
    it(`${profile}: keeps its promises for clients that log in`, () => {
      const { violations, history } = runOf(profile);
      assert.deepEqual(violations, []);
      assert.ok(history.operations.some(({ login }) => login?.user === "service"));
    });
  }

  it("revokes the lease of a put with a TTL when its only key is replaced", () => {
    const { history, log } = runOf("utilities");
    const { model } = replayLog(log);
    const revoked = new Set(history.operations.map(({ call }) => call.kind === "leaseRevoke" && call.request.ID));
    const puts = Array.from({ length: model.revision }, (_, i) => model.changesOf(i + 1))
      .flat()
      .flatMap(({ key, kv }) => (kv !== undefined && key.startsWith(EXPIRING_PREFIX) ? { key, kv } : []));
    // The profile stalls its connections, and a client leaves a lease to expire if it cannot ask for its keys.
    const abandoned = history.operations.map(
      ({ call, answer }) => call.kind === "leaseTimeToLive" && answer?.kind === "unknown" && call.request.ID,
    );
    const replaced = puts
      .flatMap(({ key, kv }) => model.valueAt(key, kv.modRevision - 1)?.lease ?? [])
      .filter((lease) => !abandoned.includes(lease) && puts.filter(({ kv }) => kv.lease === lease).length === 1);
    assert.ok(replaced.length > 10, `${replaced.length} leases`);
    assert.deepEqual(
      replaced.filter((lease) => !revoked.has(lease)),
      [],
    );
  });

  it("reports a semaphore with more holders than its limit", () => {
    const { history, log } = runOf("semaphore");
    const holds = history.holds.map((hold) => ({ ...hold, limit: hold.limit! - 1 }));
    const rules = checkHolders({ ...history, holds }, replayLog(log), 0).map(({ rule }) => rule);
    assert.ok(rules.includes("client lock out of turn"));
    assert.ok(rules.some((rule) => rule.endsWith(" holders")));
  });

  const lastCall = (profile: Profile) => runOf(profile).history.recipeCalls!.at(-1)!.returned;
  const anomalies: Readonly<Record<string, () => string[]>> = {
    "wrong registration": () => rulesAfter("registration", "unregister", () => ({ value: "other" })),
    "closed registration": () => rulesAfter("registration", "unregister", () => ({ returned: START })),
    "job lost": () => rulesAfter("queue", "ack", () => ({ called: lastCall("queue") })),
    "failed push applied": () => rulesAfter("queue", "push", () => ({ error: "Timeout" })),
    "two consumers": () => rulesAfter("queue", "take", () => ({ released: undefined })),
    "wrong job": () => rulesAfter("queue", "take", () => ({ value: "other" })),
    "job out of order": () =>
      rulesAfter("queue", "push", ({ called }) => ({ called: { ...called, order: -called.order } })),
    "job not removed": () => rulesAfter("queue", "ack", ({ called }) => ({ returned: called })),
    "failed ack applied": () => rulesAfter("queue", "ack", () => ({ error: "LockLost" })),
    "wrong push": () => rulesAfter("worker", "submit", () => ({ isStored: false })),
    "wrong attempt": () => rulesAfter("worker", "run", () => ({ attempt: 1 })),
    "delay ended early": () => rulesAfter("worker", "submit", () => ({ delayMs: 60_000 })),
    "increment lost": () => rulesAfter("utilities", "increment", ({ by }) => ({ by: by + 1 })),
    "wrong count": () => rulesAfter("utilities", "increment", () => ({ count: undefined, error: "Timeout" })),
    "key expired early": () => rulesAfter("utilities", "expiringPut", () => ({ ttl: 60 })),
    "wrong getMany": () => rulesAfter("utilities", "getMany", ({ rows }) => ({ rows: rows.toReversed() })),
  };
  for (const [rule, rules] of Object.entries(anomalies))
    it(`reports "${rule}"`, () => assert.ok(rules().includes(`client ${rule}`)));
});

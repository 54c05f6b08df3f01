/** Strips simulated runs of what only simulated members report; the checkers must reach the same verdict. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { minLeaseTtl } from "@quorate/member";
import { newPutResponse, newRangeRequest, newResponseHeader, newTxnRequest } from "@quorate/proto";
import { drawPlan } from "../plan/draw-plan.ts";
import { PROFILES } from "../plan/plan.ts";
import { runPlan } from "../run/simulation.ts";
import { validateHistory } from "../run/validate-history.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import { explain } from "./explain.ts";

const NEVER = { ms: Number.NaN, order: Number.NaN };

/** What is available from a real cluster: the clients' history and the members' log. */
function seenFromOutside(seed, profile) {
  const workload = { profile, users: 0, lockers: 0, candidates: 0 };
  const hint = { workload, member: { clockRates: [1, 1, 1, 1, 1, 1, 1, 1, 1] } };
  const plan = drawPlan(seed, hint);
  const { history, log, violations } = runPlan(plan, { trace: silentTraceSink });
  assert.deepEqual(violations, []);
  const operations = history.operations.map((operation) => ({ ...operation, proposals: [] }));
  return {
    workload: plan.options.workload,
    minTtlSeconds: minLeaseTtl(plan.options.member),
    history: { operations, watches: history.watches, holds: history.holds },
    log: log.map((entry) => ({ ...entry, proposed: NEVER, committed: NEVER })),
    end: history.now(),
  };
}

function violationsOf({ history, log, end, workload, minTtlSeconds }) {
  const explained = explain(history, log, end);
  const leases = { maxClockRate: 1.2, toleranceMs: 5_000, minTtlSeconds, extendMs: 60_000 };
  return validateHistory(explained.history, explained.replay, { workload, leases });
}

describe("sim/explain", () => {
  for (const [i, profile] of PROFILES.entries()) {
    it(`explains what clients of the profile ${profile} saw`, () => {
      assert.deepEqual(violationsOf(seenFromOutside(100 + i, profile)), []);
    });
  }

  it("infers no compaction from the branch that a refused transaction did not take", () => {
    const run = seenFromOutside(7, "uniform");
    const { operations } = run.history;
    const refused = operations.find(({ call, answer }) => call.kind === "range" && /compacted/.test(answer?.message));
    const compactions = operations.filter(({ answer }) => answer?.kind === "compact");
    assert.ok(refused.returned.order < compactions.at(-1).called.order);
    const revision = compactions.at(-1).call.request.revision - 1;
    const branch = (value) => [{ request: { kind: "requestRange", value } }];
    const { request } = refused.call;
    const branches = { success: branch(request), failure: branch(newRangeRequest({ ...request, revision })) };
    refused.call = { kind: "txn", request: newTxnRequest(branches) };
    assert.deepEqual(violationsOf(run), []);
  });

  it("reports an acknowledged write that is not in the log", () => {
    const run = seenFromOutside(7, "uniform");
    const { operations } = run.history;
    const { call, member } = operations.find(({ call: { kind }, answer }) => kind === "put" && answer?.kind === "put");
    const request = { ...call.request, value: Uint8Array.of(1) };
    const response = newPutResponse({ header: newResponseHeader({ revision: 5 }) });
    const [called, returned] = [run.end, { ...run.end, order: run.end.order + 1 }];
    const answer = { kind: "put", response };
    const lost = { client: 1, member, call: { kind: "put", request }, called, returned, answer, proposals: [] };
    run.history.operations.push(lost);
    run.end = { ...run.end, order: run.end.order + 2 };
    assert.ok(violationsOf(run).some(({ rule }) => rule === "C1 lost write"));
  });
});

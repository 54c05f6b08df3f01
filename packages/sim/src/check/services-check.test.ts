/** The checkers of auth, locks and elections accept a real run, and notice when one of its responses is falsified. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { History, Operation } from "../history/history.ts";
import type { ServiceCall, ServiceCallOf, ServiceKind } from "../history/service-call.ts";
import { AUTH_REFUSALS } from "../model/model-result.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import { runPlan } from "../run/simulation.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import { checkAuth } from "./auth-check.ts";
import { checkQueues } from "./queue-check.ts";
import { replayLog } from "./replay.ts";

const plan = drawPlan(1, {
  only: [],
  voters: 1,
  durationMs: 120_000,
  member: { tokens: "simple", quotaBytes: undefined, memoryBytes: undefined, autoCompactionMs: undefined },
  workload: {
    profile: "bank",
    maxOperations: 400,
    clients: 1,
    rate: 1,
    watchers: 0,
    users: 2,
    lockers: 3,
    candidates: 3,
  },
});
const { history, log, violations } = runPlan(plan, { trace: silentTraceSink });
const replay = replayLog(log);
const calls = history.serviceCalls ?? [];
const OK = { header: undefined };

function rulesWith(changed: Partial<History>): string[] {
  const { operations, watches, holds } = history;
  const falsified = { operations, watches, holds, serviceCalls: calls, ...changed };
  return [...new Set([...checkAuth(falsified, replay), ...checkQueues(falsified, replay)].map(({ rule }) => rule))];
}

/** The rules that are broken after the calls of one kind are changed. */
function rulesOf<K extends ServiceKind>(
  kind: K,
  change: (call: ServiceCallOf<K>) => Partial<ServiceCallOf<K>>,
): string[] {
  const falsify = (call: ServiceCall): ServiceCall => ({ ...call, ...change(call as ServiceCallOf<K>) }) as ServiceCall;
  return rulesWith({ serviceCalls: calls.map((call) => (call.kind === kind ? falsify(call) : call)) });
}

/** Falsifies the operations of this kind that logged-in users made, and returns the rules that are then violated. */
function rulesOfUsers(kind: string, change: (operation: Operation) => Partial<Operation>): string[] {
  const isMeant = ({ login, call }: Operation): boolean => login !== undefined && call.kind === kind;
  return rulesWith({ operations: history.operations.map((one) => (isMeant(one) ? { ...one, ...change(one) } : one)) });
}

/** Turns failures with this message into successes. */
function succeeding<R>(message: string, response: R) {
  return ({ failure }: Pick<ServiceCall, "failure">) =>
    failure?.message === message ? { failure: undefined, responses: [{ at: failure.at, response }] } : {};
}

/** Turns successes into failures with this message. */
function failing(message: string) {
  return ({ responses: [first] }: Pick<ServiceCall, "responses">) =>
    first === undefined ? {} : { failure: { at: first.at, message }, responses: [] };
}

describe("sim/check/services", () => {
  it("accepts a real run", () => {
    assert.deepEqual(violations, []);
  });

  for (const kind of ["put", "range"]) {
    it(`finds a ${kind} that is denied although it is permitted`, () => {
      const answer = { kind: "refused", code: 7, message: AUTH_REFUSALS.denied } as const;
      const rules = rulesOfUsers(kind, (one) => (one.answer?.kind === kind ? { answer } : {}));
      assert.deepEqual(rules, ["auth wrongly denied"]);
    });

    it(`finds a ${kind} that succeeds with a withdrawn login`, () => {
      const first = ({ client }: Operation) =>
        history.operations.find((one) => one.client === client && one.login !== undefined);
      const rules = rulesOfUsers(kind, (one) => ({ login: first(one)?.login }));
      assert.ok(rules.includes("auth withdrawn login"), `${rules}`);
    });
  }

  it("finds a write that succeeds without permission", () => {
    const answer = { kind: "put", response: { ...OK, prevKv: undefined } } as const;
    const isDenied = (one: Operation) => one.answer?.kind === "refused" && one.answer.message === AUTH_REFUSALS.denied;
    assert.deepEqual(
      rulesOfUsers("put", (one) => (isDenied(one) ? { answer } : {})),
      ["auth wrongly allowed"],
    );
  });

  it("finds a read that succeeds without permission", () => {
    const rules = rulesOfUsers("range", ({ call }) =>
      call.kind === "range" ? { call: { ...call, request: { ...call.request, key: Uint8Array.of(1) } } } : {},
    );
    assert.deepEqual(rules, ["auth wrongly allowed"]);
  });

  it("finds logins that disagree with the password", () => {
    const token = { ...OK, token: "" };
    assert.deepEqual(rulesOf("authenticate", succeeding(AUTH_REFUSALS.failed, token)), ["auth withdrawn password"]);
    assert.deepEqual(rulesOf("authenticate", failing(AUTH_REFUSALS.failed)), ["auth wrongly denied"]);
  });

  it("finds a member whose users or roles differ", () => {
    assert.deepEqual(rulesOf("userGet", failing(AUTH_REFUSALS.noUser)), ["auth wrong state"]);
    assert.deepEqual(rulesOf("roleGet", failing(AUTH_REFUSALS.noRole)), ["auth wrong state"]);
  });

  it("finds a waiter that is served before its turn", () => {
    const early = <C extends ServiceCall>({ responses, proposals }: C) => {
      const at = log.find(({ requestId }) => requestId === proposals[0])?.committed;
      return { responses: responses.map((one) => ({ ...one, at: { ...at, order: at!.order + 0.5 } })) } as Partial<C>;
    };
    assert.deepEqual(rulesOf("lock", early), ["lock two holders"]);
    assert.deepEqual(rulesOf("campaign", early), ["election two leaders"]);
  });

  it("finds a key that a member deleted although no call for it failed", () => {
    const serviceCalls = calls.filter(({ kind, responses }) => kind !== "lock" || responses.length > 0);
    assert.deepEqual(rulesWith({ serviceCalls }), ["lock two holders"]);
  });

  it("finds a deposed leader that proclaims, and a leader that cannot", () => {
    assert.deepEqual(rulesOf("proclaim", succeeding("election: not leader", OK)), ["election deposed leader"]);
    assert.deepEqual(rulesOf("proclaim", failing("election: not leader")), ["election key not lost"]);
  });

  it("finds an observer that goes back, skips a value, or misses the leader", () => {
    const reversed = rulesOf("observe", ({ responses }) => ({
      responses: responses.map(({ at }, i) => ({
        at: responses.at(-1)?.at ?? at,
        response: responses.at(-1 - i)!.response,
      })),
    }));
    assert.ok(reversed.includes("election observe order"), `${reversed}`);
    const skipping = rulesOf("observe", ({ responses }) => ({
      responses: responses.filter(({ response }) => response.kv?.version !== 2),
    }));
    assert.deepEqual(skipping, ["election observe gap"]);
    assert.deepEqual(rulesOf("leader", failing("election: no leader")), ["election wrong leader"]);
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Failure, Report } from "./protocol.ts";
import { findingsOf, type Observations } from "./verdict.ts";

const held = (name: string, fromMs: number, toMs: number): Report => ({ kind: "held", hold: { name, fromMs, toMs } });
const counted = (...values: number[]): Report => ({ kind: "counted", counter: "increment", values, unknown: 0 });
const failed = (reason: Failure["reason"], more: Partial<Failure> = {}): Report => ({
  kind: "failed",
  failure: { activity: "lock", code: reason, reason, message: "m", atMs: 0, hasLostLease: false, ...more },
});
const worker = { name: "a", calls: 10, logins: 5, memory: [{ heap: 1e7, buffers: 0 }] };
const GOOD: Observations = {
  reports: [
    { kind: "pushed", job: "j", outcome: "acknowledged" },
    { kind: "pushed", job: "u", outcome: "unknown" },
    { kind: "processed", job: "j" },
    { kind: "processed", job: "j" },
    { kind: "counted", counter: "increment", values: [3, 1], unknown: 2 },
    ...["semaphore", "semaphore", "lock", "leadership", "job 1", "job 2"].map((name) => held(name, 0, 10)),
    held("lock", 10, 20),
    failed("Timeout", { code: "OutcomeUnknown" }),
    failed("GuardFailed", { hasLostLease: true }),
    failed("AuthFailed", { atMs: 6 }),
  ],
  workers: [worker],
  abandoned: ["j"],
  rotations: [{ fromMs: 5, toMs: 7 }],
  maxLeases: 30,
  store: { counters: { increment: 3, update: 0, compareAndSwap: 0, lock: 0 }, processed: ["j"], processedCount: 1 },
  tasks: {
    ordered: ["hangsOnce", "f"],
    effects: [{ id: "hangsOnce", attempt: 2, times: 1 }],
    failed: [{ id: "f", attempts: 3, error: "e" }],
    crashed: [{ id: "hangsOnce", attempt: 1 }],
    keysLeft: [],
  },
  goals: { calls: 10, logins: 5 },
};
const also = (report: Report): Partial<Observations> => ({ reports: [...GOOD.reports, report] });
const stored = (change: Partial<Observations["store"]>): Partial<Observations> => ({
  store: { ...GOOD.store, ...change },
});
const tasks = (change: Partial<Observations["tasks"]>) => ({ tasks: { ...GOOD.tasks, ...change } });
const problemsWith = (change: Partial<Observations>): string =>
  findingsOf({ ...GOOD, ...change })
    .flatMap(({ problems }) => problems)
    .join("\n");

describe("suites/services/verdict", () => {
  it("accepts unknown outcomes, repeated deliveries and the errors of an outage", () => {
    assert.equal(problemsWith({}), "");
  });

  const FAULTS: [RegExp, Partial<Observations>][] = [
    [/jobs were lost, such as k/, also({ kind: "pushed", job: "k", outcome: "acknowledged" })],
    [/jobs were lost, such as u/, { abandoned: ["u"] }],
    [/whose push had failed/, also({ kind: "pushed", job: "j", outcome: "refused" })],
    [/1 jobs were counted as 2/, stored({ processedCount: 2 })],
    [/task f ended 0 times/, tasks({ failed: [] })],
    [/ended 2 times/, tasks({ effects: [{ id: "hangsOnce", attempt: 2, times: 2 }] })],
    [/task f has no order/, tasks({ ordered: ["hangsOnce"] })],
    [/failed after 2 attempts/, tasks({ failed: [{ id: "f", attempts: 2, error: "e" }] })],
    [/did not count as an attempt/, tasks({ crashed: [{ id: "hangsOnce", attempt: 2 }] })],
    [/an attempt that was over/, tasks({ effects: [{ id: "hangsOnce", attempt: 1, times: 1 }] })],
    [/keys left, such as clock/, tasks({ keysLeft: ["clock"] })],
    [/wrong counter by increment: 5/, stored({ counters: { ...GOOD.store.counters, increment: 5 } })],
    [/wrong counter by increment: 3/, also(counted(2, 4))],
    [/3 was returned twice/, also(counted(3))],
    [/4 was returned, but it ends at 3/, also(counted(4))],
    [/semaphore: 3 holders/, also(held("semaphore", 9, 11))],
    [/job: 2 holders/, also(held("job 2", 9, 11))],
    [/lead\(\) has ended/, also({ kind: "wrong", problem: "lead() has ended" })],
    [/unexpected GuardFailed/, also(failed("GuardFailed"))],
    [/unexpected AuthFailed/, also(failed("AuthFailed", { atMs: 8 }))],
    [/unexpected OutcomeUnknown/, also(failed("Unauthenticated", { code: "OutcomeUnknown" }))],
    [/leases have piled up/, { maxLeases: 150 }],
    [/only 9 of 10 calls/, { workers: [{ ...worker, calls: 9 }] }],
    [/tokens did not expire/, { workers: [{ ...worker, logins: 1 }] }],
    [/leaks: heap/, { workers: [{ ...worker, memory: [...worker.memory, { heap: 2e7, buffers: 0 }] }] }],
    [/leaks: buffers/, { workers: [{ ...worker, memory: [...worker.memory, { heap: 1e7, buffers: 1e7 }] }] }],
  ];
  for (const [problem, change] of FAULTS)
    it(`reports ${problem.source}`, () => assert.match(problemsWith(change), problem));
});

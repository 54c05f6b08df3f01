import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Attempt, type Change, type Observations, problemsOf } from "./counter-check.ts";

const change = (id: string, version: number, count = version): Change => ({
  id,
  count,
  version,
  revision: 10 + version,
});
const [a, b] = [change("a", 1), change("b", 2)];
const attempts: Attempt[] = [
  { id: "a", outcome: "acknowledged", revision: 11 },
  { id: "b", outcome: "unknown" },
  { id: "c", outcome: "unknown" },
  { id: "d", outcome: "refused" },
];
const good: Observations = { history: [a, b], attempts, watches: [] };

describe("suites/failover/counter-check", () => {
  it("accepts an unknown outcome whether or not it was applied", () => {
    assert.deepEqual(problemsOf({ ...good, watches: [[a, b]] }), []);
  });

  const cases: [string, Partial<Observations>][] = [
    ["an update was lost: write 2 counts 1", { history: [a, change("b", 2, 1)] }],
    ["the history lacks version 2", { history: [a, change("b", 3)] }],
    ["b was applied twice", { history: [a, b, change("b", 3)] }],
    ["d was refused, but applied", { history: [a, change("d", 2)] }],
    ["a was acknowledged, but is not at revision 11", { history: [change("b", 1)] }],
    ["e was applied, but nobody reported it", { history: [a, change("e", 2)] }],
    ["event 1 of watch 1 is version 2", { watches: [[b]] }],
    ["event 2 of watch 1 is version none", { watches: [[a]] }],
    ["event 3 of watch 1 is version 2", { watches: [[a, b, b]] }],
  ];
  for (const [problem, changed] of cases)
    it(`finds that ${problem}`, () => assert.deepEqual(problemsOf({ ...good, ...changed }), [problem]));
});

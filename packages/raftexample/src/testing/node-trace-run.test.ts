import assert from "node:assert/strict";
import { before, describe, it } from "node:test";
import { WRITE_PATH } from "../write-path.ts";
import { type SeenStep, traceOneWrite } from "./node-trace-run.ts";

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i);

describe("raftexample/node-trace-run", () => {
  let steps: SeenStep[];
  const at = (number: number): SeenStep => steps[number - 1] as SeenStep;

  before(async () => {
    steps = await traceOneWrite();
  });

  it("sees all 28 steps, in the order of the table", () => {
    assert.deepEqual(
      steps.map(({ step }) => step),
      WRITE_PATH,
    );
  });

  it("sees them in one order of time, in which the leader saves, sends and advances before a follower appends", () => {
    assert.deepEqual(
      steps.toSorted((a, b) => a.atMs - b.atMs).map(({ step }) => step.number),
      [...range(1, 12), ...range(14, 19), 23, 24, 21, ...range(25, 28), 13, 20, 22],
    );
  });

  it("counts time from step 1", () => {
    assert.equal(at(1).atMs, 0);
  });

  it("stays on the leader, and ends on one follower", () => {
    const leader = at(1).member;
    for (const { step, member } of steps)
      assert.equal(member === leader, step.side === "leader", `step ${step.number}`);
    assert.equal(new Set(range(26, 28).map((number) => at(number).member)).size, 1);
  });

  it("follows one entry: term and index agree wherever they are known", () => {
    const { term, index } = at(12);
    assert.ok(term !== undefined && index !== undefined && term > 0 && index > 0);
    for (const seen of steps) {
      if (seen.term !== undefined) assert.equal(seen.term, term, `term of step ${seen.step.number}`);
      if (seen.index !== undefined) assert.equal(seen.index, index, `index of step ${seen.step.number}`);
    }
    // The entry has an index from the append on, and the trace points for messages and entries report it.
    for (const number of [12, 13, 16, 17, 18, 19, 20, 21, 22, 23, 28]) {
      assert.deepEqual([at(number).term, at(number).index], [term, index], `step ${number}`);
    }
  });
});

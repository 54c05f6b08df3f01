import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newEntry } from "@quorate/proto";
import { backoffMs, NO_REPAIRS, parseRepairRecord, repairStatusOf, withFinished, withPending } from "./record.ts";
import { remedyFor } from "./referral.ts";
import { isTrusted } from "./source.ts";
import { hardStateWith } from "./stored-log.ts";

const opinionOf = (word) => ({ isLearner: word.startsWith("learner:"), opinion: word.replace("learner:", "") });

describe("control/repair/source", () => {
  for (const [opinions, expected] of [
    ["agrees", true],
    ["agrees agrees", true],
    ["agrees damaged", true],
    ["agrees unknown", false],
    ["agrees differs", false],
    ["damaged damaged", false],
    ["agrees agrees unknown", false],
    ["agrees agrees agrees differs", true],
    ["agrees agrees damaged unknown", false],
    ["agrees agrees damaged damaged", true],
    ["agrees agrees learner:unknown", true],
    ["agrees damaged learner:unknown", true],
    ["agrees damaged learner:differs", false],
    ["agrees differs learner:agrees learner:agrees", false],
    ["learner:agrees", true],
    ["learner:agrees learner:unknown", false],
  ]) {
    it(`${expected ? "trusts" : "rejects"} a candidate with: ${opinions}`, () =>
      assert.equal(isTrusted(opinions.split(" ").map(opinionOf)), expected));
  }
});

describe("control/repair/referral", () => {
  const [on, off] = [true, false].map((repairsDivergence) => ({ repairsDivergence }));
  for (const [when, blamed, other, expected] of [
    ["the blamed member repairs", on, off, "repair"],
    ["the blamed member does not", off, on, "alarm"],
    ["the blamed member is of an earlier release", "unsupported", on, "alarm"],
    ["another member is", on, "unsupported", "alarm"],
    ["the blamed member has stopped", "silent", on, "undecided"],
  ]) {
    it(`is "${expected}" if ${when}`, () => {
      const peers = [blamed, other].map((reply, i) => ({ id: BigInt(i + 1), reply }));
      assert.equal(remedyFor([1n], peers), expected);
    });
  }
});

describe("control/repair/stored-log", () => {
  const hardState = { term: 3, vote: 7n, commit: 11 };
  const entries = [2, 3, 3].map((term, i) => newEntry({ index: 11 + i, term }));
  const log = { hardState, snapshot: { metadata: { index: 10, term: 2 } }, entries };
  for (const [what, index, term, sourceTerm, expected] of [
    ["keeps the log for a state at its start", 10, 2, 9, undefined],
    ["keeps the log for a state inside it", 12, 3, 9, undefined],
    ["keeps the vote for a later state of the same term", 20, 3, 3, { term: 3, vote: 7n, commit: 20 }],
    ["enters a later term without a vote", 20, 4, 3, { term: 4, vote: 0n, commit: 20 }],
    ["gives up entries that conflict with the state", 12, 2, 4, { term: 4, vote: 0n, commit: 12 }],
  ]) {
    it(what, () => assert.deepEqual(hardStateWith(log, { index, term }, sourceTerm), expected));
  }
});

describe("control/repair/record", () => {
  const after = (count) => Array.from({ length: count }).reduce((r) => withFinished(r, "damage", 5_000), NO_REPAIRS);

  it("doubles the pause after each recent repair, up to a limit", () => {
    const pauses = [0, 1, 2, 3, 7, 200].map((count) => backoffMs(after(count), 5_000, 1_000));
    assert.deepEqual(pauses, [0, 1_000, 2_000, 4_000, 64_000, 64_000]);
    assert.equal(backoffMs(after(3), 8_000, 1_000), 1_000);
  });

  it("forgets a repair after a day, except in the totals", () => {
    const { recent, totals } = repairStatusOf(after(2), 5_000 + 24 * 3_600_000);
    assert.deepEqual([recent, totals.damage], [0, 2]);
  });

  it("reads its own JSON, and takes anything else for an empty record", () => {
    const record = withPending(after(2), { cause: "divergence", reason: "why" }, 6_000);
    assert.deepEqual(parseRepairRecord(JSON.stringify(record)), record);
    for (const text of ["", "null", "[1]", '{"pending":{"cause":"x"},"totals":{"damage":-1},"endedMs":3}'])
      assert.deepEqual(parseRepairRecord(text), NO_REPAIRS);
  });
});

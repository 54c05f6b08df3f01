import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { confirmedHashes, corruptMembers, WHOLE_CLUSTER } from "./verdict.ts";

/** Members 1, 2, 3 and so on; undefined for one without a hash. */
const hashes = (...found) =>
  new Map(found.map((hash, i) => [BigInt(i + 1), hash]).filter(([, hash]) => hash !== undefined));

/** The learners follow the voters. */
const members = (voters, all = voters) =>
  Array.from({ length: all }, (_, i) => ({ id: BigInt(i + 1), isLearner: i >= voters }));

describe("control/corruption/verdict", () => {
  for (const [who, found, voters, expected] of [
    ["nobody if all hashes are equal", [7, 7, 7], 3, []],
    ["nobody if the few available hashes are equal", [7, undefined, undefined], 3, []],
    ["a member that differs from the majority", [7, 8, 7], 3, [2n]],
    ["the comparing member if it differs", [8, 7, 7], 3, [1n]],
    ["every member that differs from the majority", [7, 8, 7, 9, 7], 5, [2n, 4n]],
    ["a member that differs while another has no hash", [7, 7, 7, 8, undefined], 5, [4n]],
    ["the whole cluster if all hashes differ", [7, 8, 9], 3, [WHOLE_CLUSTER]],
    ["the whole cluster if the members are evenly split", [7, 8, 7, 8], 4, [WHOLE_CLUSTER]],
    ["the whole cluster if no hash has a majority of all members", [7, 7, 8, undefined], 4, [WHOLE_CLUSTER]],
    ["a voter although a learner has no hash", [7, 8, 7, undefined], 3, [2n]],
    ["learners that outnumber the majority of the voters", [7, 7, 8, 8, 8], 3, [3n, 4n, 5n]],
    ["the whole cluster if only a learner could break a tie", [7, 8, 7], 2, [WHOLE_CLUSTER]],
    ["the whole cluster if nobody agrees with a sole voter", [7, 8], 1, [WHOLE_CLUSTER]],
  ]) {
    it(`blames ${who}`, () =>
      assert.deepEqual(corruptMembers(hashes(...found), members(voters, found.length)), expected));
  }

  it("confirms members that differ twice or agree twice, whatever the hashes are", () => {
    assert.deepEqual(confirmedHashes(hashes(1, 1, 2, 2, 1), hashes(5, 5, 6, 5, 7, 5), 1n), hashes(5, 5, 6));
  });

  it("confirms no difference that is gone", () => {
    assert.deepEqual(corruptMembers(confirmedHashes(hashes(1, 2, 1), hashes(5, 5, 5), 1n), members(3)), []);
  });

  it("is inconclusive while a member that differed has no hash", () => {
    assert.equal(confirmedHashes(hashes(1, 2, 1), hashes(5, undefined, 5), 1n), undefined);
    assert.deepEqual(confirmedHashes(hashes(1, 2, 3), hashes(5, undefined, 6), 1n), hashes(5, undefined, 6));
  });
});

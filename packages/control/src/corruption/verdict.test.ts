import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { confirmedHashes, corruptMembers, WHOLE_CLUSTER } from "./verdict.ts";

/** Members 1, 2, 3 and so on; undefined for one without a hash. */
const hashes = (...found) =>
  new Map(found.map((hash, i) => [BigInt(i + 1), hash]).filter(([, hash]) => hash !== undefined));

describe("control/corruption/verdict", () => {
  for (const [who, found, memberCount, expected] of [
    ["nobody if all hashes are equal", [7, 7, 7], 3, []],
    ["nobody if the few available hashes are equal", [7, undefined, undefined], 3, []],
    ["a member that differs from the majority", [7, 8, 7], 3, [2n]],
    ["the comparing member if it differs", [8, 7, 7], 3, [1n]],
    ["every member that differs from the majority", [7, 8, 7, 9, 7], 5, [2n, 4n]],
    ["a member that differs while another has no hash", [7, 7, 7, 8, undefined], 5, [4n]],
    ["the whole cluster if all hashes differ", [7, 8, 9], 3, [WHOLE_CLUSTER]],
    ["the whole cluster if the members are evenly split", [7, 8, 7, 8], 4, [WHOLE_CLUSTER]],
    ["the whole cluster if no hash has a majority of all members", [7, 7, 8, undefined], 4, [WHOLE_CLUSTER]],
  ]) {
    it(`blames ${who}`, () => assert.deepEqual(corruptMembers(hashes(...found), memberCount), expected));
  }

  it("confirms members that differ twice or agree twice, whatever the hashes are", () => {
    assert.deepEqual(confirmedHashes(hashes(1, 1, 2, 2, 1), hashes(5, 5, 6, 5, 7, 5), 1n), hashes(5, 5, 6));
  });

  it("confirms no difference that is gone", () => {
    assert.deepEqual(corruptMembers(confirmedHashes(hashes(1, 2, 1), hashes(5, 5, 5), 1n), 3), []);
  });

  it("is inconclusive while a member that differed has no hash", () => {
    assert.equal(confirmedHashes(hashes(1, 2, 1), hashes(5, undefined, 5), 1n), undefined);
    assert.deepEqual(confirmedHashes(hashes(1, 2, 3), hashes(5, undefined, 6), 1n), hashes(5, undefined, 6));
  });
});

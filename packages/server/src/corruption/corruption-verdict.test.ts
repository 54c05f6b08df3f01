// @ts-nocheck: a test needs no annotations.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { confirmedHashes, corruptMembers, WHOLE_CLUSTER } from "./corruption-verdict.ts";

/** Members 1, 2, 3 and so on; undefined for one without a hash. */
const hashes = (...found) =>
  new Map(found.map((hash, i) => [BigInt(i + 1), hash]).filter(([, hash]) => hash !== undefined));

describe("server/corruption/corruption-verdict", () => {
  for (const [who, found, memberCount, expected] of [
    ["nobody where all have the same", [7, 7, 7], 3, []],
    ["nobody where the few that have a hash have the same", [7, undefined, undefined], 3, []],
    ["who differs from most", [7, 8, 7], 3, [2n]],
    ["who compares, if it is that one", [8, 7, 7], 3, [1n]],
    ["all who differ from most", [7, 8, 7, 9, 7], 5, [2n, 4n]],
    ["who differs from most, though others say nothing", [7, 7, 7, 8, undefined], 5, [4n]],
    ["the whole cluster where each has its own", [7, 8, 9], 3, [WHOLE_CLUSTER]],
    ["the whole cluster where two kinds are of equal number", [7, 8, 7, 8], 4, [WHOLE_CLUSTER]],
    [
      "the whole cluster where most of those with a hash are not most members",
      [7, 7, 8, undefined],
      4,
      [WHOLE_CLUSTER],
    ],
  ]) {
    it(`blames ${who}`, () => assert.deepEqual(corruptMembers(hashes(...found), memberCount), expected));
  }

  it("confirms who differs twice or agrees twice, whatever the hashes are", () => {
    assert.deepEqual(confirmedHashes(hashes(1, 1, 2, 2, 1), hashes(5, 5, 6, 5, 7, 5), 1n), hashes(5, 5, 6));
  });

  it("confirms no difference that is gone", () => {
    assert.deepEqual(corruptMembers(confirmedHashes(hashes(1, 2, 1), hashes(5, 5, 5), 1n), 3), []);
  });

  it("settles nothing while who differed has no hash", () => {
    assert.equal(confirmedHashes(hashes(1, 2, 1), hashes(5, undefined, 5), 1n), undefined);
    assert.deepEqual(confirmedHashes(hashes(1, 2, 3), hashes(5, undefined, 6), 1n), hashes(5, undefined, 6));
  });
});

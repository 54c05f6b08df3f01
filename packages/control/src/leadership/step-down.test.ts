import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { shouldStepDown } from "./step-down.ts";

/** Member 1 leads. */
function follower(n, { isStuck = true, ...report } = {}) {
  const reaches = ["1", "2", "3", "4", "5"].filter((id) => id !== `${n}`);
  return { id: BigInt(n), isStuck, report: { isStarved: true, reaches, ...report } };
}

describe("control/step-down", () => {
  for (const [title, voters, responding, expected] of [
    ["no entries reach either follower", 3, [follower(2), follower(3)], true],
    [
      "they reach one of four followers",
      5,
      [follower(2, { isStuck: false }), ...[3, 4, 5].map((n) => follower(n))],
      true,
    ],
    ["one follower is down", 3, [follower(2)], false],
    ["there are two voters", 2, [follower(2)], false],
    ["a follower receives bytes or waits for its disk", 3, [follower(2), follower(3, { isStarved: false })], false],
    ["a follower has only just returned", 3, [follower(2), follower(3, { isStuck: false })], false],
    ["a follower runs etcd", 3, [follower(2), { ...follower(3), report: undefined }], false],
    ["the followers do not reach each other", 3, [2, 3].map((n) => follower(n, { reaches: ["1"] })), false],
  ]) {
    it(`${expected ? "steps down" : "stays"} if ${title}`, () => {
      assert.equal(shouldStepDown(voters, responding), expected);
    });
  }
});

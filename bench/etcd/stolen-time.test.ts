import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { stolenTimeWarning } from "./stolen-time.ts";

const stat = (user, idle, stolen) => `cpu  ${user} 1 2 ${idle} 3 4 5 ${stolen} ${user} 0\ncpu0 1 2 3 4 5 6 7 8 0 0\n`;

describe("etcd/stolen-time", () => {
  it("warns only of the time that was stolen between the two readings", () => {
    const before = stat(100, 100, 900);
    assert.match(stolenTimeWarning(before, stat(150, 120, 930)), /took 30%/);
    assert.equal(stolenTimeWarning(before, stat(150, 145, 905)), undefined);
    assert.equal(stolenTimeWarning(before, before), undefined);
  });
});

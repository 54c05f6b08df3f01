import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Answers } from "../testing/lone-member.ts";
import { Trio } from "../testing/trio.ts";
import { PACE_MS } from "./append-pacer.ts";

/** Entries that each follower lacks. */
function lags(trio: Trio): number[] {
  return [2n, 3n].map((id) => trio.get(1n).member.logBounds.last - trio.get(id).member.logBounds.last);
}

/** Three puts in a row: the first goes to both followers at once, the others only to the faster one. */
function afterBurst(): Trio {
  const trio = new Trio({ maxRequestBytes: 100_000 });
  trio.tick(15);
  for (let i = 0; i < 3; i++) assert.equal(trio.put(10).length, 1);
  assert.deepEqual(lags(trio), [0, 2]);
  return trio;
}

describe("member/replication/append-pacer", () => {
  it("sends the held appends after one interval", () => {
    const trio = afterBurst();
    assert.equal(trio.get(1n).step().stepAgainMs, PACE_MS);
    trio.pass(PACE_MS);
    assert.equal(trio.get(3n).member.appliedIndex, trio.get(1n).member.appliedIndex);
  });

  it("delays one commit when the faster follower stops", () => {
    const trio = afterBurst();
    trio.down.add(2n);
    const answers = trio.put(10);
    trio.pass(PACE_MS);
    assert.equal(answers.length, 1);
    assert.equal(trio.put(10).length, 1);
  });

  it("does not hold a large append", () => {
    const trio = afterBurst();
    trio.put(10_000);
    assert.deepEqual(lags(trio), [0, 0]);
  });

  it("does not delay a write through the slower follower", () => {
    assert.equal(afterBurst().put(10, 3n).length, 1);
  });

  it("does not delay a linearizable read at the slower follower", () => {
    const waiter: Answers = [];
    afterBurst().run(3n, { kind: "read", waiter });
    assert.deepEqual(waiter, [{ kind: "confirmed" }]);
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Trio } from "../testing/trio.ts";

describe("member/requests/proposer", () => {
  it("groups proposals only under heavy load, until the batch is large or its time is up", () => {
    const trio = new Trio({ maxRequestBytes: 100_000 });
    trio.tick(15);
    trio.down.add(2n).add(3n);
    const { member } = trio.get(1n);
    const first = member.logBounds.last;
    const loggedAfter = (puts: number) => {
      for (let i = 0; i < puts; i++) trio.put(10);
      return member.logBounds.last - first;
    };
    assert.deepEqual([128, 127, 1, 1].map(loggedAfter), [128, 128, 256, 256]);
    trio.pass(10);
    assert.equal(loggedAfter(0), 257);
  });
});

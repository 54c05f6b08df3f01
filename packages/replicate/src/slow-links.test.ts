import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { Cluster } from "./testing/cluster.ts";

describe("replicate/slow-links", () => {
  for (const caller of [1, 2])
    it(`removes a voter at replica ${caller} although heartbeats are seconds apart`, async () => {
      const cluster = await Cluster.of([1, 2, 3], { heartbeatMs: 2_000, timeoutMs: 30_000 });
      await cluster.wait(60_000);
      await cluster.lead(1);
      await cluster.world.until(cluster.at(caller).removeMember(3));
      assert.deepEqual(await cluster.ended(3), { reason: "removed" });
    });

  it("gives a large command more time than a small one before it repeats it", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    await cluster.lead(1);
    await cluster.wordsAt(2);
    const sizes = [];
    cluster.world.filter = (message) => {
      if (message.type !== MessageType.MsgProp) return message;
      sizes.push(...message.entries.map(({ data }) => (data.length > 100 ? "large" : "small")));
    };
    const results = Promise.all([1, 1_000_000].map((bytes) => cluster.at(2).propose(new Uint8Array(bytes))));
    await cluster.wait(4_500);
    assert.deepEqual(sizes, ["small", "large", "small", "small"]);
    cluster.world.filter = (message) => message;
    await cluster.world.until(results);
  });
});

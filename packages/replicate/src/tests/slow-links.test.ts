import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { Cluster, text } from "../testing/cluster.ts";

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
    // The second copy of the small command is behind the large one, so it gets that time too.
    assert.deepEqual(sizes, ["small", "large", "small"]);
    cluster.world.filter = (message) => message;
    await cluster.world.until(results);
  });

  for (const caller of [1, 3])
    it(`tells a member of its removal by ${caller} before the transport forgets it`, async () => {
      const cluster = await Cluster.of([1, 2, 3], { heartbeatMs: 20 });
      const { world } = cluster;
      await cluster.lead(1);
      const hasForgotten = (id) => cluster.at(id).status().members[3] === undefined;
      world.filter = (m) => (m.to === 3n && hasForgotten(Number(m.from)) ? undefined : m);
      let removal: Promise<void> | undefined;
      for (let n = 0; n < 1_000 && !hasForgotten(1); n++) {
        if (n === 30) removal = cluster.at(caller).removeMember(3);
        void cluster.at(1).propose(text("a"));
        await world.pass(0.5);
      }
      await world.until(removal);
      assert.equal((await cluster.ended(3)).reason, "removed");
    });
});

/** Replicas on a storage of the user's own. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { memoryStorage } from "../memory.ts";
import { Disk } from "../simulation/world.ts";
import { Cluster } from "../testing/cluster.ts";

describe("replicate/own-storage", () => {
  it("finishes a burst if each write takes a quarter of the timeout", async () => {
    const cluster = await Cluster.of([1], { members: { 1: "http://one:1" }, timeoutMs: 1_000 });
    const { world } = cluster;
    await cluster.wait(2_000);
    world.stall(1);
    const burst = async (count: number, bytes: number) => {
      const calls = Array.from({ length: count }, () => cluster.at(1).propose(new Uint8Array(bytes)));
      let outcomes: PromiseSettledResult<string>[] | undefined;
      void Promise.allSettled(calls).then((all) => (outcomes = all));
      while (outcomes === undefined) {
        await world.pass(0);
        await cluster.wait(240);
        await world.write(1);
        await world.pass(0);
      }
      while ((await world.write(1)) !== undefined);
      return outcomes.filter(({ status }) => status === "fulfilled").length;
    };
    for (let n = 0; n < 3; n++) assert.equal(await burst(1, 8), 1);
    assert.equal(await burst(100, 10_000), 100);
  });

  it("ignores a field that has the name of one of fileStorage's", async () => {
    const [cluster, open] = [new Cluster({ members: { 1: "http://one:1" } }), memoryStorage()];
    cluster.world.disks.set(1, new Disk(async (owner) => ({ ...(await open(owner)), space: "tenant" })));
    await cluster.start(1);
    assert.equal(await cluster.say(1, "a"), "a");
  });
});

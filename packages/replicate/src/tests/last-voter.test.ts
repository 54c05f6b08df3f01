import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Disk } from "../simulation/world.ts";
import { Cluster, url } from "../testing/cluster.ts";

/** Forgets every commit index that was not synced, as a power loss may. */
function forgetfulDisk() {
  const { open, states } = new Disk();
  const forgetful = (storage) => ({
    ...storage,
    save: async (state, entries, mustSync) => mustSync && storage.save(state, entries, mustSync),
  });
  return { states, open: async (owner) => forgetful(await open(owner)) };
}

describe("replicate: removing one of two voters", () => {
  for (const leader of [1, 2])
    for (const caller of [1, 2])
      it(`survives a power loss, if ${leader} leads and ${caller} removes 2`, async () => {
        const cluster = new Cluster({ members: { 1: url(1), 2: url(2) } });
        cluster.world.disks.set(1, forgetfulDisk());
        for (const id of [1, 2]) await cluster.start(id);
        await cluster.lead(leader);
        await cluster.say(1, "before");
        await cluster.world.until(cluster.at(caller).removeMember(2));
        await cluster.world.kill(2);
        await cluster.restart(1);
        assert.equal(await cluster.say(1, "after"), "before after");
      });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { DiskSteward } from "./disk-steward.ts";

describe("server/disk/disk-steward", () => {
  it("leaves office with little room, and everything with none, while the others have some", async () => {
    const { steward, deeds } = lab({ isLeader: true });
    await steward.looked("low");
    assert.deepEqual(deeds.splice(0), ["low", "hand over"]);
    await steward.looked("low");
    assert.deepEqual(deeds, []);
    await steward.looked("full");
    assert.deepEqual(deeds.splice(0), ["leave clients", "away"]);
    assert.equal(steward.refusesGrowth, false);
    await steward.looked("full");
    await steward.looked("low");
    await steward.looked("enough");
    assert.deepEqual(deeds, ["welcome clients", "low", "enough"]);
  });

  it("stays, and refuses what grows, where the others are no better off or not there", async () => {
    const { steward, deeds } = lab({ haveOthersRoom: false, isLeader: true });
    await steward.looked("low");
    assert.deepEqual([steward.refusesGrowth, deeds.splice(0)], [true, ["low"]]);
    await steward.looked("full");
    assert.deepEqual([steward.refusesGrowth, deeds.splice(0)], [true, ["full"]]);
    await steward.looked("enough");
    assert.deepEqual([steward.refusesGrowth, deeds], [false, ["enough"]]);
  });

  it("comes back where the others have lost their room too", async () => {
    const { steward, deeds, world } = lab({});
    await steward.looked("full");
    world.haveOthersRoom = false;
    deeds.length = 0;
    await steward.looked("full");
    assert.deepEqual([steward.refusesGrowth, deeds], [true, ["welcome clients", "full"]]);
  });

  it("stays in office, and refuses what grows, where nobody takes it", async () => {
    const { steward, deeds, world } = lab({ isLeader: true });
    world.isTaken = false;
    await steward.looked("full");
    assert.deepEqual([steward.refusesGrowth, deeds], [true, ["low", "hand over", "full"]]);
  });
});

function lab(init: { haveOthersRoom?: boolean; isLeader?: boolean }) {
  const world = { haveOthersRoom: true, isLeader: false, isTaken: true, ...init };
  const deeds: string[] = [];
  const steward = new DiskSteward({
    haveOthersRoom: async () => world.haveOthersRoom,
    isLeader: () => world.isLeader,
    handOver: async () => {
      deeds.push("hand over");
      if (world.isTaken) world.isLeader = false;
    },
    leaveClients: async () => void deeds.push("leave clients"),
    welcomeClients: () => deeds.push("welcome clients"),
    tell: (stance) => deeds.push(stance),
  });
  return { steward, deeds, world };
}

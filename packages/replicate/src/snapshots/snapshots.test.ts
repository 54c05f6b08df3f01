import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LIMITS } from "../limits.ts";
import { Cluster, Sentence, text, url } from "../testing/cluster.ts";
import { collect } from "./state-stream.ts";

const ALONE = { members: { 1: url(1) } };

/** Its state has a fixed size, and it counts the calls of `snapshot`. */
function sized(bytes: number) {
  const machine = {
    snapshots: 0,
    isLocked: false,
    apply: () => "done",
    restore: () => {},
    snapshot: () => {
      machine.snapshots++;
      if (machine.isLocked) throw new Error("database is locked");
      return new Uint8Array(bytes);
    },
  };
  return machine;
}

describe("replicate/snapshots", () => {
  it("keeps the log while snapshot() throws, and tries again with growing pauses", async () => {
    const machine = sized(4);
    machine.isLocked = true;
    const cluster = await Cluster.of([1], { ...ALONE, machine, snapshotEvery: 4 });
    for (let n = 0; n < 10; n++) await cluster.say(1, "a");
    await cluster.wait(4_000);
    assert.equal(machine.snapshots, 3);
    assert.match(cluster.at(1).status()?.snapshotError ?? "", /failed: database is locked$/);
    assert.equal(cluster.at(1).status()?.snapshot, undefined);
    await assert.rejects(cluster.world.until(cluster.at(1).snapshot()), { message: "database is locked" });
    machine.isLocked = false;
    await cluster.wait(10_000);
    const { snapshot, snapshotError, applied } = cluster.at(1).status() ?? {};
    assert.deepEqual([snapshot, snapshotError], [{ index: applied, bytes: 4 }, undefined]);
  });

  it("limits the log by bytes, and saves a large state no more often than the log reaches its size", async () => {
    for (const [stateBytes, snapshots, maxLogBytes] of [
      [4, 10, 18_000],
      [40_000, 3, 63_000],
    ] as const) {
      const machine = sized(stateBytes);
      const cluster = await Cluster.of([1], { ...ALONE, machine, snapshotEveryBytes: 10_000 });
      const sizes: number[] = [];
      for (let n = 0; n < 100; n++) {
        await cluster.say(1, "x".repeat(980));
        sizes.push(cluster.at(1).status()?.logBytes ?? 0);
      }
      assert.equal(machine.snapshots, snapshots);
      assert.ok(Math.max(...sizes) > maxLogBytes / 2 && Math.max(...sizes) <= maxLogBytes, sizes.join());
    }
  });

  it("lets only the default count follow the state, within the limits of a long log", async () => {
    const limits = { ...LIMITS, snapshotEntries: 10, stateBytesPerEntry: 100, longLogEntries: 40, longLogBytes: 6_000 };
    for (const [stateBytes, entryBytes, options, distance] of [
      [4, 100, {}, 10],
      [2_400, 100, {}, 24],
      [90_000, 100, {}, 40],
      [90_000, 300, {}, 20],
      [90_000, 3_000, {}, 10],
      [90_000, 100, { snapshotEvery: 10 }, 10],
      [2_400, 200, { snapshotEveryBytes: 2_800 }, 14],
    ]) {
      const cluster = new Cluster({ ...ALONE, ...options, machine: sized(stateBytes) });
      cluster.world.limits = limits;
      const replica = await cluster.start(1);
      const logBytesAt = new Map();
      while (logBytesAt.size < 3) {
        await cluster.say(1, "x".repeat(entryBytes - 20));
        await cluster.wait(300);
        const { snapshot, applied, logBytes } = replica.status();
        if (snapshot?.index === applied) logBytesAt.set(applied, logBytes);
      }
      const [, second, third] = logBytesAt.keys();
      assert.deepEqual([third - second, logBytesAt.get(third)], [distance, (distance / 2) * entryBytes]);
    }
  });

  for (const later of [0, 1])
    it(`replaces a state that it cannot read for a follower, ${later} commands after its snapshot`, async () => {
      const cluster = await Cluster.of([1], { ...ALONE, snapshotEvery: 4 });
      await cluster.world.until(cluster.at(1).addMember(2, url(2)));
      let words = "";
      for (let n = 0; n <= later; n++) words = await cluster.say(1, "x".repeat(300));
      await cluster.wait(500);
      assert.ok(cluster.world.disks.get(1)?.states.delete(4));
      await cluster.join(2);
      assert.equal(await cluster.wordsAt(2), words);
      await cluster.restart(1);
      assert.equal(await cluster.wordsAt(1), words);
    });

  it("takes one on request without a quorum, also before a restart has applied the log", async () => {
    const cluster = await Cluster.of([1]);
    await assert.rejects(cluster.at(1).snapshot(), { code: "Refused" });
    await cluster.start(2);
    await cluster.say(1, "a");
    await cluster.wait(500);
    const { applied: index, members = {} } = cluster.at(1).status() ?? {};
    for (const id of [1, 2]) await cluster.world.kill(id);
    const replica = await cluster.world.start({ id: 1, members, machine: new Sentence() });
    for (let n = 0; n < 2; n++) assert.deepEqual(await cluster.world.until(replica.snapshot()), { index });
  });

  it("fails a backup of an unreadable state once, and a waiting request when it stops", async () => {
    const { world } = await Cluster.of([]);
    const replica = await world.start({ ...ALONE, id: 1, machine: sized(300) });
    await world.until(replica.propose(text("a")).then(() => replica.snapshot()));
    world.disks.get(1)?.states.clear();
    await assert.rejects(world.until(collect(replica.backup())), /there is no state/);
    assert.ok((await world.until(collect(replica.backup()))).length > 300);
    await world.until(replica.propose(text("b")));
    await world.until(Promise.all([assert.rejects(replica.snapshot(), { code: "Stopped" }), replica.stop()]));
  });

  it("replaces an unreadable state also if its bytes would now fit into the snapshot", async () => {
    const machine = sized(300);
    const cluster = await Cluster.of([1], { ...ALONE, machine });
    const { world } = cluster;
    await cluster.say(1, "a");
    const { index } = await world.until(cluster.at(1).snapshot());
    world.disks.get(1)?.states.clear();
    machine.snapshot = sized(4).snapshot;
    await assert.rejects(world.until(collect(cluster.at(1).backup())), /there is no state/);
    await world.until(cluster.at(1).snapshot());
    assert.deepEqual((await cluster.restart(1)).status()?.snapshot, { index, bytes: 4 });
  });

  it("completes a backup that is read so slowly that newer snapshots replace its state", async () => {
    const cluster = await Cluster.of([1], { ...ALONE, machine: sized(300), snapshotEvery: 1 });
    await cluster.say(1, "a");
    await cluster.wait(200);
    const index = cluster.at(1).status()!.applied;
    const backup: Uint8Array[] = [];
    for await (const chunk of cluster.at(1).backup({ local: true })) {
      backup.push(chunk);
      await cluster.say(1, "b");
    }
    assert.deepEqual(await cluster.world.restore({ ...ALONE, id: 1, cluster: "new", backup }), { index });
  });
});

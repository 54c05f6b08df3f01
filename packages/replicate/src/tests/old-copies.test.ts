/** The only voter has no quorum that outvotes an old copy of its storage, but its non-voter knows better. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Disk } from "../simulation/world.ts";
import { Cluster, text, url } from "../testing/cluster.ts";

const ALONE = { members: { 1: url(1) } };
const JOINING = { members: { 1: url(1), 2: url(2) }, join: true };

async function copyOf(disk: Disk): Promise<Disk> {
  const { snapshot, hardState, entries, peerInfo } = (await disk.open(undefined as never)).restored;
  const copy = new Disk();
  const storage = await copy.open(undefined as never);
  if (snapshot !== undefined) await storage.saveSnapshot(snapshot);
  await storage.save(hardState, entries, true);
  await storage.savePeerInfo(peerInfo);
  return copy;
}

async function startPair(options = {}) {
  const cluster = await Cluster.of([1], { ...ALONE, ...options });
  const { world } = cluster;
  const say = async (words: string): Promise<void> => {
    for (const word of words) await cluster.say(1, word);
  };
  const copy = (): Promise<Disk> => copyOf(world.disks.get(1)!);
  const putBack = async (disk: Disk): Promise<void> => {
    await world.kill(1);
    world.disks.set(1, disk);
    await cluster.start(1);
  };
  await say("a");
  const beforeAddition = await copy();
  await world.until(cluster.at(1).addMember(2, url(2), { voter: false }));
  await cluster.start(2, JOINING);
  await cluster.wordsAt(2);
  return { cluster, world, say, copy, putBack, beforeAddition };
}

async function assertLost(cluster: Cluster, kept: string): Promise<void> {
  await cluster.wait(4_000);
  assert.equal(cluster.machines.get(2)!.words.join(""), kept);
  assert.equal(cluster.at(1).status(), undefined, "the voter keeps running");
  const { error } = await cluster.ended(1);
  assert.equal(error.code, "LostData");
  assert.match(error.message, /replica 2 has committed entry \d+.*recoverReplica.*keep this copy/);
}

describe("replicate/old-copies", () => {
  for (const [name, meanwhile, options] of [
    ["beside a running non-voter", undefined],
    ["beside a non-voter that has restarted", ""],
    ["after it has written other commands in the same term", "uvwxyz"],
    ["after a snapshot has replaced those", "uvwxyz", { snapshotEvery: 2 }],
  ])
    it(`end the only voter ${name}`, async () => {
      const { cluster, world, say, copy, putBack } = await startPair(options);
      const old = await copy();
      await cluster.restart(1);
      await say("bc");
      await cluster.wordsAt(2);
      await cluster.wait(200);
      if (meanwhile !== undefined) await world.kill(2);
      await putBack(old);
      await say(meanwhile ?? "");
      if (meanwhile !== undefined) await cluster.start(2, JOINING);
      await assertLost(cluster, "abc");
    });

  for (const term of ["the same", "another"])
    it(`end it after a further restart, if it has other entries of ${term} term`, async () => {
      const { cluster, world, say, copy, putBack } = await startPair();
      const old = await copy();
      if (term === "the same") await cluster.restart(1);
      await say("bc");
      await cluster.wordsAt(2);
      await cluster.wait(200);
      await world.kill(2);
      await putBack(old);
      await say("uvwxyz");
      await cluster.restart(1);
      await cluster.start(2, JOINING);
      await assertLost(cluster, "abc");
    });

  it("end it if the copy does not know the non-voter yet", async () => {
    const { cluster, putBack, beforeAddition } = await startPair();
    await cluster.wait(200);
    await cluster.restart(2, JOINING);
    await putBack(beforeAddition);
    await assertLost(cluster, "a");
  });

  it("end it if the non-voter has been promoted since", async () => {
    const { cluster, world, say, copy, putBack } = await startPair();
    const old = await copy();
    await world.until(cluster.at(1).promoteMember(2));
    await say("b");
    await cluster.wordsAt(2);
    await cluster.wait(200);
    await world.kill(2);
    await putBack(old);
    await cluster.start(2, JOINING);
    await assertLost(cluster, "ab");
  });

  it("can be kept on purpose, by replacing the non-voter", async () => {
    const { cluster, world, say, copy, putBack } = await startPair();
    const old = await copy();
    await say("b");
    await cluster.wordsAt(2);
    await putBack(old);
    await assertLost(cluster, "ab");
    await world.kill(2);
    await cluster.start(1);
    await world.until(cluster.at(1).removeMember(2));
    assert.equal(await cluster.say(1, "c"), "a c");
  });

  for (const restarts of [false, true])
    it(`are not suspected after a power cut, if a ${restarts ? "restarted" : "running"} non-voter has stored more`, async () => {
      const { cluster, world, copy, putBack } = await startPair();
      const lastIndexOf = async (id: number) =>
        (await world.disks.get(id)!.open(undefined as never)).restored.entries.at(-1)!.index;
      world.stall(1);
      for (const word of "bc") void cluster.at(1).propose(text(word));
      await cluster.wait(300);
      assert.equal(await lastIndexOf(2), (await lastIndexOf(1)) + 2);
      if (restarts) await world.kill(2);
      await putBack(await copy());
      if (restarts) await cluster.start(2, JOINING);
      assert.equal(await cluster.say(2, "d"), "a d");
    });

  it("are not suspected if the voter has caught up from others, which have then left", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    const { world } = cluster;
    await cluster.lead(2);
    await world.until(cluster.at(2).addMember(4, url(4), { voter: false }));
    await cluster.join(4);
    await world.kill(1);
    await cluster.say(4, "a");
    world.filter = (m) => (m.from + m.to === 5n && m.from * m.to === 4n ? undefined : m);
    await cluster.start(1);
    await cluster.lead(1);
    for (const id of [2, 3]) await world.until(cluster.at(1).removeMember(id));
    world.filter = (m) => m;
    assert.equal(await cluster.say(4, "b"), "a b");
  });
});

describe("replicate/old-copies: a majority that has lost commands", () => {
  const without = (id: bigint) => (m) => (m.from === id || m.to === id ? undefined : m);

  /** Only replica 1 has "b c d", because 2 was cut off and 3 has returned to a copy. */
  async function lose(terms: string) {
    const cluster = await Cluster.of([1, 2, 3]);
    const { world } = cluster;
    await cluster.lead(1);
    await cluster.say(1, "a");
    await cluster.wait(200);
    world.filter = without(2n);
    const old = await copyOf(world.disks.get(3)!);
    if (terms === "the same term") await cluster.restart(1);
    if (terms === "an earlier term") for (const id of [3, 1, 3, 1]) await cluster.lead(id);
    for (const word of "bcd") await cluster.say(1, word);
    await world.kill(3);
    world.disks.set(3, old);
    return cluster;
  }

  for (const terms of ["a later term", "the same term"])
    for (const [meanwhile, absence] of [
      ["", "down"],
      ["uvwxyz", "down"],
      ["uvwxyz", "cut off"],
    ])
      it(`ends the replica that has them, which was ${absence} during "${meanwhile}" in ${terms}`, async () => {
        const cluster = await lose(terms);
        const { world } = cluster;
        if (absence === "down") await world.kill(1);
        world.filter = without(1n);
        await cluster.start(3);
        for (const word of meanwhile) await cluster.say(2, word);
        const kept = await cluster.wordsAt(2);
        await cluster.lead(2);
        // Replica 1 would otherwise end 3, whose acknowledgements it remembers.
        world.filter = (m) => (absence === "cut off" && m.from + m.to === 4n ? undefined : m);
        if (absence === "down") await cluster.start(1);
        await cluster.wait(4_000);
        assert.ok(cluster.at(1).status() === undefined, "it keeps running");
        const { error } = await cluster.ended(1);
        assert.equal(error.code, "LostData");
        assert.match(error.message, /replica 1 has committed entry \d+, which its leader 2 lacks.*recoverReplica/);
        assert.equal(await cluster.say(2, "!"), `${kept} !`);
      });

  for (const meanwhile of ["u", "uvwxyz"])
    it(`ends a replica that has committed "${meanwhile}" instead, if the one that has them is elected`, async () => {
      const cluster = await lose("an earlier term");
      const { world } = cluster;
      world.filter = (m) => m;
      for (const id of [1, 2]) await world.kill(id);
      for (const id of [2, 3]) await cluster.start(id);
      for (const word of meanwhile) await cluster.say(2, word);
      await cluster.wait(200);
      await world.kill(3);
      await cluster.restart(2);
      await cluster.start(1);
      await cluster.wait(4_000);
      assert.ok(cluster.at(2).status() === undefined, "it keeps running");
      assert.match(
        (await cluster.ended(2)).error.message,
        /replica 2 has committed entry \d+, which its leader 1 lacks/,
      );
    });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { concatBytes } from "@quorate/base";
import { MessageType, newEntry } from "@quorate/proto";
import { inspectReplica, jsonCodec, memoryStorage, type OpenStorage, restoreReplica } from "../library.ts";
import { Disk } from "../simulation/world.ts";
import { collect } from "../snapshots/state-stream.ts";
import { Cluster, loggerInto, MEMBERS, Sentence, url } from "../testing/cluster.ts";

const NEW = { members: MEMBERS, cluster: "new" };
const ALONE = { id: 1, members: { 1: url(1) }, cluster: "new" };

/** All these backups have the same index and term, and the command id "first". */
async function backupOf(word: string): Promise<Uint8Array> {
  const cluster = new Cluster({ members: { 1: url(1) } }, word);
  await cluster.start(1);
  await cluster.lead(1);
  await cluster.say(1, word, { id: "first" });
  return cluster.world.until(collect(cluster.at(1).backup()));
}

async function restored(backups: readonly (Uint8Array | undefined)[]): Promise<Cluster> {
  const cluster = await Cluster.of([], NEW);
  for (const [i, backup] of backups.entries()) {
    if (backup !== undefined) await cluster.world.restore({ ...NEW, id: i + 1, backup });
    await cluster.start(i + 1);
  }
  return cluster;
}

async function failureOf(cluster: Cluster, id: number): Promise<unknown> {
  return ((await cluster.ended(id)) as { error?: { code?: string } }).error?.code;
}

describe("replicate/restore", () => {
  it("continues from the backup's index with its command ids, also on a replica that joins", async () => {
    const backup = await backupOf("a");
    const cluster = await restored([backup, backup, backup]);
    assert.equal(cluster.at(1).status()?.applied, 3);
    await cluster.world.until(cluster.at(1).addMember(4, url(4)));
    await cluster.join(4);
    assert.equal(await cluster.say(4, "a", { id: "first" }), "a");
    await cluster.world.until(cluster.at(4).snapshot());
    await cluster.restart(4, { members: { ...MEMBERS, 4: url(4) } });
    assert.equal(await cluster.say(4, "b"), "a b");
  });

  it("accepts the version of the backup's commands, but no newer one, before the third member has started", async () => {
    const make = () => Object.assign(new Sentence(), { version: 3 });
    const old = await Cluster.of([1], { members: ALONE.members, make });
    await old.say(1, "a", { version: 2 });
    const backup = await old.world.until(collect(old.at(1).backup()));
    const cluster = await Cluster.of([], { ...NEW, make });
    for (const id of [1, 2]) await cluster.world.restore({ ...NEW, id, backup }).then(() => cluster.start(id));
    assert.equal(await cluster.say(1, "b", { version: 2 }), "a b");
    await assert.rejects(cluster.say(1, "c", { version: 3 }), /member 3 has not reported its version/);
  });

  it("forms no cluster from different backups, until the odd replica is restored from the right one", async () => {
    const [backup, other] = [await backupOf("a"), await backupOf("z")];
    const cluster = await restored([backup, other]);
    await assert.rejects(cluster.say(1, "b"), { code: "TimedOut" });
    await cluster.world.restore({ ...NEW, id: 3, backup });
    await cluster.start(3);
    assert.equal(await failureOf(cluster, 2), "Foreign");
    await cluster.world.restore({ ...NEW, id: 2, backup });
    await cluster.start(2);
    assert.equal(await cluster.say(2, "c"), "a c");
  });

  it("does not let an empty joiner serve two different restores", async () => {
    const cluster = await restored([await backupOf("a"), await backupOf("z")]);
    await cluster.join(3);
    const winner = (await cluster.wordsAt(3)) === "a" ? 1 : 2;
    assert.equal(await failureOf(cluster, 3 - winner), "Foreign");
  });

  it("ends a first member that was not restored, and one that is restored a second time", async () => {
    const backup = await backupOf("a");
    const cluster = await restored([backup, backup, undefined]);
    assert.equal(await failureOf(cluster, 3), "Foreign");
    await cluster.say(1, "b");
    await cluster.world.kill(2);
    await cluster.restart(1);
    await cluster.world.restore({ ...NEW, id: 2, backup });
    await cluster.start(2);
    assert.equal(await failureOf(cluster, 2), "LostData");
  });

  it("refuses a backup that is cut or changed at any byte", async () => {
    const whole = await backupOf("a");
    const damaged = [...whole.keys()].flatMap((at) => [whole.subarray(0, at), whole.with(at, whole[at]! ^ 1)]);
    const storage = memoryStorage();
    for (const backup of [...damaged, concatBytes([whole, whole])])
      await assert.rejects(restoreReplica({ ...ALONE, storage, backup }), { code: "BadBackup" });
    const backup = [...whole].map((byte) => Uint8Array.of(byte));
    assert.deepEqual(await restoreReplica({ ...ALONE, storage, backup }), { index: 3 });
  });

  it("needs a new name, bytes and an empty storage", async () => {
    const options = { ...ALONE, storage: memoryStorage(), backup: await backupOf("a") };
    for (const cluster of ["replicate", undefined as never])
      await assert.rejects(restoreReplica({ ...options, cluster }), /cluster must be a new name/);
    await assert.rejects(restoreReplica({ ...options, backup: "a.backup" as never }), /backup is bytes or a stream/);
    await restoreReplica(options);
    await assert.rejects(restoreReplica(options), /is not empty/);
  });

  it("names the cause if a replica fails while its start restores the state", async () => {
    const backup = await backupOf("a");
    const cluster = await restored([backup, backup]);
    await cluster.world.restore({ ...NEW, id: 3, backup: await backupOf("z".repeat(300)) });
    const restoreStream = (chunks: AsyncIterable<Uint8Array>) =>
      cluster.world.sleep(3, 1_000).then(() => collect(chunks));
    const machine = Object.assign(new Sentence(), { restoreStream });
    await assert.rejects(cluster.start(3, { machine }), { code: "Foreign" });
  });

  it("does not begin an empty cluster after the backup or the survivor could not be read", async () => {
    const cluster = await Cluster.of([], ALONE);
    await assert.rejects(cluster.world.restore({ ...ALONE, backup: new Uint8Array() }), { code: "BadBackup" });
    await assert.rejects(cluster.start(1), /did not finish; repeat it/);
    const from = { id: 1, storage: () => Promise.reject(new Error("in use")) };
    await assert.rejects(cluster.world.recover({ ...ALONE, from, machine: new Sentence() }), /in use/);
    await assert.rejects(cluster.start(1), /did not finish; repeat it/);
  });

  it("does not start on an unfinished restore, which can be repeated", async () => {
    const [backup, disk, cluster] = [await backupOf("a"), new Disk(), await Cluster.of([], ALONE)];
    const saveSnapshot = () => Promise.reject(new Error("the disk is full"));
    const storage: OpenStorage = async (owner) => ({ ...(await disk.offline(owner)), saveSnapshot });
    await assert.rejects(restoreReplica({ ...ALONE, storage, backup }), /the disk is full/);
    cluster.world.disks.set(1, disk);
    await assert.rejects(cluster.start(1), /did not finish; repeat it/);
    await restoreReplica({ ...ALONE, storage: disk.offline, backup });
    await cluster.start(1);
    assert.equal(await cluster.wordsAt(1), "a");
  });
});

describe("replicate/recover", () => {
  it("keeps a learner's uncommitted tail, which has its own removal, and ignores the old replicas", async () => {
    const cluster = await Cluster.of([1, 2, 3], { snapshotEvery: 6 });
    const { world } = cluster;
    await cluster.lead(1);
    await world.until(cluster.at(1).addMember(4, url(4)));
    const { committed } = cluster.at(1).status()!;
    await cluster.say(1, "a");
    await cluster.wait(500);
    // The learner gets entries, but no newer commit index. So it never catches up, and stays a learner.
    world.filter = (m) =>
      m.to === 4n && m.type !== MessageType.MsgSnap ? { ...m, commit: Math.min(m.commit, committed) } : m;
    await cluster.join(4);
    await cluster.wait(1_000);
    await cluster.say(1, "b", { id: "tail" });
    await cluster.wait(1_000);
    await world.until(cluster.at(1).removeMember(4));
    await cluster.wait(200);
    assert.deepEqual(cluster.at(4).status()?.learners, [4]);
    assert.ok(!cluster.machines.get(4)!.words.includes("b"));
    await world.kill(4);
    world.filter = (m) => m;

    const from = { id: 4, storage: world.disks.get(4)!.offline };
    const { term, applied: index } = cluster.at(1).status()!;
    assert.deepEqual(await inspectReplica(from), { term, index });
    const place = { id: 4, members: { 4: url(4) }, cluster: "new" };
    assert.deepEqual(await world.recover({ ...place, from, machine: new Sentence() }), {
      index,
      applied: 1,
      rejected: 0,
    });
    await cluster.start(4, { ...place, members: { ...MEMBERS, ...place.members } });
    assert.equal(await cluster.say(1, "old"), "a b old");
    assert.equal(await cluster.say(4, "new"), "a b new");
    assert.equal(await cluster.say(4, "b", { id: "tail" }), "a b");
    assert.ok(cluster.at(4).status()!.term > term);
    assert.deepEqual(await inspectReplica(from), { term, index });
  });

  it("needs the survivor's codec, and counts rejections, which may be honest", async () => {
    const { world } = await Cluster.of([]);
    const codec = jsonCodec();
    const machine = { apply: ({ seats }) => assert.ok(seats > 0), snapshot: () => new Uint8Array(), restore() {} };
    const replica = await world.start({ id: 1, members: ALONE.members, machine, codec });
    const lines: string[] = [];
    const options = {
      ...ALONE,
      from: { id: 1, storage: world.disks.get(1)!.offline },
      machine,
      logger: loggerInto(lines),
    };
    for (const id of "aab") await assert.rejects(world.until(replica.propose({ seats: 0 }, { id })));
    await assert.rejects(world.recover(options), { code: "BadOption", message: /pass the program's codec/ });
    assert.deepEqual(await world.recover({ ...options, codec }), { index: 5, applied: 0, rejected: 2 });
    assert.match(lines.splice(0).join(), /rejected all 2 commands/);
    await world.until(replica.propose({ seats: 1 }));
    assert.deepEqual([await world.recover({ ...options, codec }), lines], [{ index: 6, applied: 1, rejected: 2 }, []]);
  });

  it("warns on two survivors that were recovered under one name, and list each other", async () => {
    const cluster = await Cluster.of([1, 2]);
    await cluster.say(1, "a");
    const lines: string[] = [];
    for (const id of [1, 2]) {
      await cluster.world.kill(id);
      const from = { id, storage: cluster.world.disks.get(id)!.offline };
      await cluster.world.recover({ ...NEW, id, members: { [id]: url(id) }, from, machine: new Sentence() });
      await cluster.start(id, { ...NEW, logger: loggerInto(lines) });
    }
    await cluster.wait(1_000);
    assert.equal(lines.filter((line) => line.includes("two clusters that both accept commands")).length, 2);
  });

  it("warns of a backup and of a recovery from a diverged replica", async () => {
    const lines: string[] = [];
    const logger = loggerInto(lines);
    const cluster = await Cluster.of([1, 2], { logger });
    cluster.machines.get(2)!.apply = () => assert.fail();
    await cluster.say(1, "a");
    await cluster.wait(500);
    await cluster.world.until(collect(cluster.at(2).backup()));
    assert.match(lines.pop()!, /this backup may have a wrong state.*member 1$/);
    const from = { id: 2, storage: cluster.world.disks.get(2)!.offline };
    await cluster.world.recover({ ...ALONE, from, machine: new Sentence(), logger });
    assert.match(lines.pop()!, /the survivor had diverged/);
  });

  it("gives no backup that lacks acknowledged commands, unless the local copy is asked for", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    const { world } = cluster;
    const indexOf = async (options = {}) =>
      (await world.restore({ ...ALONE, id: 9, members: { 9: url(9) }, backup: await backupAt3(options) })).index;
    const backupAt3 = (options: object) => world.until(collect(cluster.at(3).backup(options)));
    await cluster.lead(1);
    await cluster.wordsAt(3);
    world.network.cut(3);
    await cluster.say(1, "a");
    const { applied } = cluster.at(1).status()!;
    await assert.rejects(indexOf(), { code: "TimedOut", message: /local: true/ });
    assert.equal(await indexOf({ local: true }), applied - 1);
    await assert.rejects(indexOf({ local: "yes" }), { code: "BadOption" });
    world.network.heal(3);
    assert.equal(await indexOf(), applied);
  });

  it("refuses a storage whose log has a gap in the middle", async () => {
    const storage = memoryStorage();
    await (await storage(undefined as never)).save(
      undefined,
      [1, 2, 4].map((index) => newEntry({ index, term: 2 })),
      true,
    );
    await assert.rejects(inspectReplica({ id: 1, storage }), { code: "Corrupt", message: /lacks entry 3;/ });
  });

  it("refuses an empty survivor, the old name, and further members", async () => {
    const { world } = await Cluster.of([]);
    const options = { ...ALONE, from: { id: 1, storage: memoryStorage() }, machine: new Sentence() };
    await assert.rejects(world.recover(options), /has no data/);
    await assert.rejects(world.recover({ ...options, cluster: "replicate" }), /must be a new name/);
    await assert.rejects(world.recover({ ...options, members: MEMBERS }), /only the recovered replica/);
  });
});

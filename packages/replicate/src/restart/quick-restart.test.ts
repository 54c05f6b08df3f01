/** The cases of `quickRestart` that the random schedules lack, or in which they cannot tell a resume from a rebuild. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StorageError } from "@quorate/storage";
import { memoryNetwork, memoryStorage, startReplica } from "../library.ts";
import { statusIn } from "../peers/status.ts";
import type { OpenStorage, OpenTransport, ReplicaStorage } from "../ports.ts";
import { simulate } from "../simulation/simulate.ts";
import { Disk } from "../simulation/world.ts";
import { Cluster, loggerInto, type Overrides, Shelved, text, textOf, url } from "../testing/cluster.ts";

/** Replica 3 opens its storage through `wrap`. */
async function setUp(wrap = (storage: ReplicaStorage) => storage) {
  const [cluster, shelf, lines] = [new Cluster(), new Map<string, string[]>(), [] as string[]];
  const open = memoryStorage();
  cluster.world.disks.set(3, new Disk(async (owner) => wrap(await open(owner))));
  const start = async (id: number, changes: Partial<Shelved> = {}, overrides: Overrides = {}) => {
    const machine = Object.assign(new Shelved(shelf), changes);
    await cluster.world.kill(id);
    await cluster.start(id, { make: () => machine, quickRestart: machine, logger: loggerInto(lines), ...overrides });
    return machine;
  };
  const stop = (id: number) => cluster.world.until(cluster.at(id).stop());
  for (const id of [1, 2, 3]) await start(id);
  await cluster.lead(1);
  await cluster.say(3, "a");
  return { cluster, shelf, start, stop, log: () => lines.join("\n") };
}

describe("replicate/quick-restart", () => {
  it("keeps the state, the results, the outcomes and the members since the snapshot", async () => {
    const { cluster, start, stop } = await setUp();
    await cluster.world.until(cluster.at(3).snapshot());
    await cluster.say(3, "b", { id: "b" });
    await assert.rejects(cluster.say(3, "no", { id: "no" }));
    await cluster.world.until(cluster.at(3).removeMember(2));
    await stop(3);
    const machine = await start(3);
    assert.deepEqual([machine.words, machine.restored], [["a", "b"], 0]);
    assert.equal(await cluster.say(3, "b", { id: "b" }), "a b");
    await assert.rejects(cluster.say(3, "no", { id: "no" }), { name: "Rejection" });
    await cluster.lead(3);
    await stop(1);
    await start(1, {}, { quickRestart: undefined });
    assert.equal(await cluster.say(3, "c"), "a b c");
    await cluster.wait(1_000);
    for (const id of [1, 3]) assert.deepEqual(cluster.at(id).status()?.diverged, []);
  });

  const stops: [string, Partial<Shelved>, RegExp][] = [
    ["throws", { suspend: () => assert.fail("no space") }, /suspending failed: no space/],
    ["hangs", { suspend: () => new Promise(() => undefined) }, /suspend\(\) took more than 30000 ms/],
    ["keeps no files", { suspend: () => undefined }, /resume\(\) has returned false/],
  ];
  for (const [name, changes, reason] of stops)
    it(`stops, and then rebuilds, if suspend ${name}`, async () => {
      const { cluster, start, stop, log } = await setUp();
      await start(3, changes);
      await cluster.wordsAt(3);
      await stop(3);
      assert.deepEqual(await cluster.ended(3), { reason: "stopped" });
      assert.equal((await start(3)).hasResumed, false);
      assert.equal(await cluster.wordsAt(3), "a");
      assert.match(log(), reason);
    });

  it("keeps the storage locked until a suspend that it has given up is over", async () => {
    let closed = 0;
    const { cluster, start, stop } = await setUp((storage) => ({ ...storage, close: async () => void closed++ }));
    await start(3, { suspend: () => cluster.world.sleep(3, 31_000) });
    await cluster.wordsAt(3);
    await stop(3);
    assert.equal(closed, 0);
    await cluster.wait(1_200);
    assert.equal(closed, 1);
  });

  for (const call of ["digest", "snapshot"])
    it(`rebuilds if the last ${call} has failed, which may mean that the files are damaged`, async () => {
      const { cluster, start, stop, log } = await setUp();
      await start(3, { digest: () => "", [call]: () => assert.fail("malformed") }, { digestEvery: 1 });
      await cluster.say(3, "b");
      await cluster.world.until(cluster.at(3).snapshot()).catch(() => undefined);
      await stop(3);
      assert.equal((await start(3)).hasResumed, false);
      assert.match(log(), /because its last snapshot or digest has failed/);
    });

  it("rebuilds if a snapshot fails during the stop, but not if one has lacked space", async () => {
    const { cluster, start, stop } = await setUp();
    const noSpace = new StorageError("NoSpace", "the disk is full", {});
    for (const error of [noSpace, new Error("malformed")]) {
      const snapshot = () => cluster.world.sleep(3, error === noSpace ? 0 : 2_000).then(() => Promise.reject(error));
      await start(3, { snapshot });
      await cluster.say(3, "b");
      cluster
        .at(3)
        .snapshot()
        .catch(() => undefined);
      await cluster.wait(100);
      await stop(3);
      assert.equal((await start(3)).hasResumed, error === noSpace);
    }
  });

  for (const usesOption of [true, false])
    it(`applies no command twice if a transport fails a start, ${usesOption ? "with" : "without"} the option`, async () => {
      const [shelf, storage, network] = [new Map<string, string[]>(), memoryStorage(), memoryNetwork()];
      const startWith = (machine: Shelved, transport = network.transport) => {
        const quickRestart = usesOption ? machine : undefined;
        return startReplica({ id: 1, members: { 1: url(1) }, machine, quickRestart, storage, transport });
      };
      const first = await startWith(new Shelved(shelf));
      await first.propose(text("a"));
      await first.addMember(2, url(2), { voter: false });
      await first.snapshot();
      await first.propose(text("b"));
      await first.stop();
      const machine = new Shelved(shelf);
      const broken: OpenTransport = async (...args) => ({
        ...(await network.transport(...args)),
        addPeer: () => assert.fail("no route"),
      });
      await assert.rejects(startWith(machine, broken), /no route/);
      const second = await startWith(usesOption ? machine : new Shelved(shelf));
      await second.read();
      await second.stop();
      assert.deepEqual(machine.words, usesOption ? ["a", "b"] : ["a"]);
    });

  it("does not start, also without the option, on a log that ends before the stop", async () => {
    let lost = 0;
    const { start, stop } = await setUp((storage) => {
      const entries = storage.restored.entries.slice(0, storage.restored.entries.length - lost);
      const hardState = { ...storage.restored.hardState, commit: storage.restored.hardState.commit - lost };
      return { ...storage, restored: { ...storage.restored, entries, hardState } };
    });
    await stop(3);
    lost = 1;
    for (const overrides of [{}, { quickRestart: undefined }, {}])
      await assert.rejects(start(3, {}, overrides), { code: "LostData", message: /its log ends at/ });
    lost = 0;
    assert.equal((await start(3)).hasResumed, true);
  });

  it("rebuilds for another version, and after a run without the option", async () => {
    const { cluster, start, stop, log } = await setUp();
    await stop(3);
    assert.equal((await start(3, { version: 2 })).hasResumed, false);
    assert.match(log(), /version has changed from 1 to 2/);
    await cluster.wordsAt(3);
    await stop(3);
    await start(3, { version: 2 }, { quickRestart: undefined });
    await stop(3);
    assert.equal((await start(3, { version: 2 })).hasResumed, false);
  });

  it("rebuilds if a command fails halfway after the call of stop", async () => {
    const { cluster, start, stop, log } = await setUp();
    function apply(this: Shelved, command: Uint8Array) {
      this.words.push(textOf(command));
      if (this.words.length < 2) return "";
      void cluster.at(3).stop();
      throw new Error("halfway");
    }
    await start(3, { apply });
    await cluster.say(1, "b");
    await cluster.ended(3);
    await stop(3);
    await start(3);
    assert.equal(await cluster.wordsAt(3), "a b");
    assert.match(log(), /because it has failed/);
  });

  for (const evidence of ["outcomes", "digests"])
    for (const isNoticed of [true, false])
      it(`cures different ${evidence} by a restart, if they are noticed ${isNoticed ? "before" : "after"} a stop`, async () => {
        const { cluster, start, stop } = await setUp();
        function digest(this: Shelved) {
          return this.words.filter((word) => word === "wrong").join();
        }
        const restart = (id: number, changes = {}) => start(id, { digest, ...changes }, { digestEvery: 1 });
        function apply(this: Shelved, command: Uint8Array) {
          if (textOf(command) !== "no") return Shelved.prototype.apply.call(this, command);
          this.words.push("wrong");
          return evidence === "outcomes" ? "" : Shelved.prototype.apply.call(this, command);
        }
        for (const id of [1, 2]) await restart(id);
        const faulty = evidence === "outcomes" ? { apply, digest: () => "" } : { apply };
        await restart(3, faulty);
        await cluster.say(3, "b");
        await cluster.wait(500);
        if (!isNoticed) cluster.world.filter = (message) => (statusIn(message) ? undefined : message);
        await cluster.say(3, "no").catch(() => undefined);
        if (!isNoticed) {
          await stop(3);
          assert.equal((await restart(3, faulty)).hasResumed, true);
          cluster.world.filter = (message) => message;
        }
        await cluster.wait(1_000);
        assert.equal(cluster.at(3).status()?.diverged.length, 2);
        await stop(3);
        await restart(3);
        assert.equal(await cluster.wordsAt(3), "a b");
      });

  for (const [name, resume] of [
    ["throws", () => assert.fail("unreadable")],
    ["returns nothing", () => undefined],
  ] as const)
    it(`fails one start if resume ${name}`, async () => {
      const { cluster, shelf, start, stop } = await setUp();
      await stop(3);
      const machine = Object.assign(new Shelved(shelf), { resume });
      const startIt = () => start(3, {}, { make: () => machine, quickRestart: machine });
      await assert.rejects(startIt(), /unreadable|gives true or false/);
      await assert.rejects(startIt(), { code: "BadOption", message: /start with a new machine/ });
      assert.equal((await start(3)).hasResumed, false);
      assert.equal(await cluster.wordsAt(3), "a");
    });

  it("needs a version, and calls no method of a machine without the option", async () => {
    const { cluster, shelf, start, stop } = await setUp();
    await assert.rejects(start(3, { version: undefined }), /needs a state machine with a version/);
    await start(3, {}, { quickRestart: undefined });
    await cluster.wordsAt(3);
    await stop(3);
    assert.equal(shelf.size, 0);
  });

  it("needs a storage that remembers its id", async () => {
    const open = memoryStorage();
    const storage: OpenStorage = async (owner) => ({ ...(await open(owner)), savePeerInfo: undefined });
    const machine = new Shelved(new Map());
    const options = { id: 1, members: { 1: url(1) }, machine, quickRestart: machine, storage };
    const starting = startReplica({ ...options, transport: memoryNetwork().transport });
    await assert.rejects(
      starting.then((replica) => replica.stop()),
      /with stopRecord and savePeerInfo/,
    );
  });

  describe("in simulate", () => {
    const run = (changesFor: (shelf: Map<string, string[]>) => Partial<Shelved>) => {
      const shelf = new Map<string, string[]>();
      const machine = () => Object.assign(new Shelved(shelf), changesFor(shelf));
      return simulate({ seed: 1, commands: 30, machine, quickRestart: (own) => own, command: () => text("a") });
    };

    it("accepts a correct machine", async () => {
      for (const changes of [{}, { digest: undefined }]) assert.ok((await run(() => changes)).resumes > 0);
    });

    it("finds a part of the state that suspend forgets", async () => {
      const forgetful = (shelf: Map<string, string[]>) => ({
        suspend(this: Shelved, token: string) {
          shelf.set(token, this.words.slice(1));
        },
      });
      await assert.rejects(run(forgetful), /seed 1: resume\(\) does not give the state/);
    });

    it("finds a new layout of the files, unless the version is raised", async () => {
      const upgradeTo = (version: number) => {
        const shelf = new Map<string, string[]>();
        function suspend(this: Shelved, token: string) {
          shelf.set(token, ["header", ...this.words]);
        }
        const old = () => Object.assign(new Shelved(shelf), { suspend });
        return simulate({
          seed: 1,
          commands: 10,
          machine: () => Object.assign(new Shelved(shelf), { version }),
          quickRestart: (own) => own,
          command: () => text("a"),
          upgradeFrom: { machine: old, quickRestart: (own) => own },
        });
      };
      await assert.rejects(upgradeTo(1), /misreads the files of the old version/);
      await upgradeTo(2);
    });

    it("finds a machine that ignores the token", async () => {
      const careless = {
        suspend(this: Shelved) {
          return Shelved.prototype.suspend.call(this, "kept");
        },
        resume(this: Shelved) {
          return Shelved.prototype.resume.call(this, "kept");
        },
      };
      await assert.rejects(
        run(() => careless),
        /accepts a token that suspend\(\) has never got/,
      );
    });

    it("finds a token that is not given up, and files that are not found", async () => {
      const keeping = (shelf: Map<string, string[]>) => ({
        resume(this: Shelved, token: string) {
          this.words = [...(shelf.get(token) ?? [])];
          return shelf.has(token);
        },
      });
      await assert.rejects(run(keeping), /accepts a token for the second time/);
      await assert.rejects(
        run(() => ({ resume: () => false })),
        /has not found the files/,
      );
    });
  });
});

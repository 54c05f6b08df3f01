import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Cluster, MEMBERS, type Sentence, text, url } from "../testing/cluster.ts";

describe("replicate/open-replica", () => {
  it("returns the result of apply on any replica", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    assert.equal(await cluster.say(1, "to"), "to");
    assert.equal(await cluster.say(2, "be"), "to be");
    assert.equal(await cluster.say(3, "or"), "to be or");
    for (const [id, machine] of cluster.machines) {
      await cluster.world.until(cluster.at(id).read());
      assert.deepEqual(machine.words, ["to", "be", "or"]);
    }
  });

  it("rejects with what apply threw, and continues", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    await assert.rejects(cluster.say(2, "bad"), { name: "RangeError", message: "a bad word" });
    assert.equal(await cluster.say(2, "good"), "good");
  });

  it("applies a command exactly once when the leader is lost", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    await cluster.say(1, "first");
    const leader = cluster.at(1).status()?.leader ?? 0;
    const [follower = 0] = [1, 2, 3].filter((id) => id !== leader);
    cluster.world.network.cut(leader);
    assert.equal(await cluster.say(follower, "second"), "first second");
    cluster.world.network.heal(leader);
    assert.equal(await cluster.say(leader, "third"), "first second third");
  });

  it("serves a read after a restart with no entries after the snapshot", async () => {
    const cluster = await Cluster.of([1, 2, 3], { snapshotEvery: 1 });
    await cluster.say(1, "first");
    await cluster.world.until(cluster.at(1).transferLeadership(1));
    await cluster.world.until(cluster.at(2).read());
    // Its snapshot is saved before it has ended.
    await cluster.world.until(cluster.at(2).stop());
    await cluster.start(2);
    assert.deepEqual(cluster.machines.get(2)?.words, ["first"]);
    await cluster.world.until(cluster.at(2).read());
  });

  it("reports its status while it runs", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    await cluster.say(1, "a");
    const { role, leader, applied, members } = cluster.at(1).status() ?? {};
    assert.ok(leader !== undefined && leader in MEMBERS);
    assert.equal(role, leader === 1 ? "leader" : "follower");
    assert.ok((applied ?? 0) >= 5);
    assert.deepEqual(members, MEMBERS);
    await cluster.world.until(cluster.at(1).stop());
    assert.equal(cluster.at(1).status(), undefined);
    assert.deepEqual(await cluster.at(1).ended, { reason: "stopped" });
  });

  describe("failed calls", () => {
    it("cancels a command that was not proposed yet", async () => {
      const cluster = await Cluster.of([1]);
      const abort = new AbortController();
      const aborted = cluster.at(1).propose(text("aborted"), { signal: abort.signal });
      const late = cluster.at(1).propose(text("late"));
      abort.abort();
      await assert.rejects(aborted, {
        code: "Aborted",
        message: "the signal was aborted; the command was not proposed",
      });
      await assert.rejects(cluster.world.until(late), {
        code: "TimedOut",
        message: "there was no result in time; the command was not proposed",
      });
      await cluster.start(2);
      assert.equal(await cluster.say(2, "first"), "first");
    });

    it("reports OutcomeUnknown for a command that was proposed", async () => {
      const cluster = await Cluster.of([1, 2, 3]);
      await cluster.say(1, "first");
      const leader = cluster.at(1).status()?.leader ?? 0;
      const others = [1, 2, 3].filter((id) => id !== leader);
      for (const id of others) cluster.world.network.cut(id);
      await assert.rejects(cluster.say(leader, "second"), {
        code: "OutcomeUnknown",
        message: "there was no result in time; the command may still take effect",
      });
      for (const id of others) cluster.world.network.heal(id);
      assert.match(await cluster.say(leader, "third"), /^first (second )?third$/);
    });

    it("fails reads without a quorum, and all calls after it has stopped", async () => {
      const cluster = await Cluster.of([1]);
      await assert.rejects(cluster.world.until(cluster.at(1).read()), { code: "TimedOut" });
      await assert.rejects(cluster.world.until(cluster.at(1).addMember(4, url(4))), {
        code: "OutcomeUnknown",
        message: "the change timed out; the change may still take effect",
      });
      const signal = AbortSignal.abort();
      await assert.rejects(cluster.at(1).read({ signal }), { code: "Aborted" });
      const waiting = cluster.at(1).propose(text("x"));
      void cluster.at(1).stop();
      await assert.rejects(cluster.world.until(waiting), { code: "Stopped" });
      await assert.rejects(cluster.at(1).propose(text("x")), { code: "Stopped", message: "this replica has ended" });
    });
  });

  describe("members", () => {
    it("are added and removed; a new one gets the state from a snapshot", async () => {
      const cluster = await Cluster.of([1, 2, 3], { snapshotEvery: 4 });
      for (const word of "a b c d e f g h i j".split(" ")) await cluster.say(1, word);
      await cluster.world.until(cluster.at(1).addMember(4, url(4)));
      await cluster.start(4, { members: { ...MEMBERS, 4: url(4) }, join: true });
      assert.equal(await cluster.say(4, "k"), "a b c d e f g h i j k");
      assert.equal(cluster.machines.get(4)?.restored, 1);
      await cluster.world.until(cluster.at(4).removeMember(1));
      assert.deepEqual(await cluster.world.until(cluster.at(1).ended), { reason: "removed" });
      await assert.rejects(cluster.world.until(cluster.at(2).addMember(1, url(1))), {
        code: "Refused",
        message: "member 1 was removed; an id is never used twice",
      });
      assert.deepEqual(Object.keys(cluster.at(4).status()?.members ?? {}), ["2", "3", "4"]);
    });

    it("take over leadership on request, and when the leader stops", async () => {
      const cluster = await Cluster.of([1, 2, 3]);
      for (const id of [1, 2, 3]) {
        await cluster.say(id, "x");
        await cluster.world.until(cluster.at(1).transferLeadership(id));
        assert.equal(cluster.at(1).status()?.leader, id);
      }
      const { term = 0 } = cluster.at(3).status() ?? {};
      await cluster.world.until(cluster.at(3).stop());
      assert.equal(await cluster.say(1, "y"), "x x x y");
      assert.equal(cluster.at(1).status()?.term, term + 1);
      await assert.rejects(cluster.world.until(cluster.at(1).transferLeadership(9)), { code: "Refused" });
    });
  });

  describe("a state machine that breaks its contract", () => {
    const broken = async (machine: object): Promise<string> => {
      const cluster = await Cluster.of([1], { members: { 1: url(1) }, snapshotEvery: 1, machine: machine as Sentence });
      void cluster
        .at(1)
        .propose(text("x"))
        .catch(() => undefined);
      const end = await cluster.world.until(cluster.at(1).ended);
      return end.reason === "failed" ? end.error.message : end.reason;
    };
    const sound = { apply: () => "", snapshot: () => text(""), restore: () => undefined };

    it("ends its replica, and not the process", async () => {
      const apply = async (): Promise<string> => "";
      assert.equal(
        await broken({ ...sound, apply }),
        "apply() returned a promise: the next command would not wait for it",
      );
      assert.equal(await broken({ ...sound, snapshot: () => "{}" }), "snapshot() gives a Uint8Array, not a string");
    });
  });

  it("uses the default for an option that is undefined", async () => {
    const undefinedOptions = { snapshotEvery: undefined, timeoutMs: undefined, heartbeatMs: undefined };
    const cluster = await Cluster.of([1, 2, 3], { ...undefinedOptions, cluster: undefined, logger: undefined });
    for (const word of ["a", "b", "c"]) await cluster.say(1, word);
    await cluster.restart(1);
    assert.equal(cluster.machines.get(1)?.restored, 0, "no snapshot was taken");
    for (const id of [2, 3]) await cluster.world.kill(id);
    const startedMs = cluster.world.nowMs;
    await assert.rejects(cluster.world.until(cluster.at(1).read({ signal: undefined })), { code: "TimedOut" });
    assert.equal(Math.floor((cluster.world.nowMs - startedMs) / 1_000), 7);
  });

  it("refuses an unknown option, and names the nearest", async () => {
    const cluster = new Cluster({ members: { 1: url(1) } });
    await assert.rejects(cluster.start(1, { timeout: 5 } as never), {
      code: "BadOption",
      message: 'startReplica: unknown option "timeout"; did you mean "timeoutMs"?',
    });
    await cluster.start(1);
    await assert.rejects(cluster.say(1, "a", { ID: "x" } as never), {
      code: "BadOption",
      message: 'propose: unknown option "ID"; did you mean "id"?',
    });
  });

  it("notifies of each leader change, and when the leader itself stops", async () => {
    const cluster = await Cluster.of([2, 3]);
    await cluster.lead(2);
    const events: unknown[] = [];
    await cluster.start(1, { onLeaderChange: (event) => void events.push(event) });
    await cluster.say(1, "a");
    const { term = 0 } = cluster.at(1).status() ?? {};
    await cluster.lead(1);
    await cluster.wait(100);
    assert.deepEqual(events.splice(0), [
      { leader: 2, isLeader: false, term },
      { leader: undefined, isLeader: false, term: term + 1 },
      { leader: 1, isLeader: true, term: term + 1 },
    ]);
    for (const id of [2, 3]) await cluster.world.kill(id);
    await cluster.world.until(cluster.at(1).stop());
    assert.deepEqual(events, [{ leader: undefined, isLeader: false, term: term + 1 }]);
  });

  it("has a new leader within a second when the old one's process has exited", async () => {
    for (const leader of [1, 2, 3]) {
      const cluster = await Cluster.of([1, 2, 3]);
      await cluster.lead(leader);
      const follower = (leader % 3) + 1;
      await cluster.say(follower, "a");
      await cluster.world.kill(leader);
      const killedMs = cluster.world.nowMs;
      const written = cluster.at(follower).propose(text("b"));
      await cluster.wait(100);
      cluster.world.reportDown(leader);
      assert.equal(await cluster.world.until(written), "a b");
      assert.ok(cluster.world.nowMs - killedMs < 1_000);
    }
  });

  it("names what is wrong with an option or an argument", async () => {
    const refused = async (overrides: object, message: string): Promise<void> => {
      await assert.rejects(Cluster.of([1], overrides), { name: "ReplicaError", code: "BadOption", message });
    };
    await refused({ id: 0 }, "the id of a member is a whole number from 1, not 0");
    await refused({ id: 4 }, "the members lack this one, 4");
    await refused(
      { members: { 1: "localhost" } },
      "a member is reached at a URL like http://10.0.0.1:7000, not at localhost",
    );
    for (const bad of ["http://a:0", "http://a:65536", "http://:80", "http://[::1:80"])
      await refused({ members: { 1: bad } }, `a member is reached at a URL like http://10.0.0.1:7000, not at ${bad}`);
    await refused({ members: undefined }, "members maps ids to URLs; it is undefined");
    await refused({ join: "false" }, "join is a boolean, not a string");
    await refused({ logger: { info() {} } }, 'the logger has no function "debug"');
    await refused({ codec: { encode() {} } }, 'the codec has no function "decode"');
    await refused({ members: { 1: url(1), 2: url(1) } }, "two members have the same URL");
    await refused({ machine: { apply() {} } }, 'the state machine has no function "snapshot"');
    await refused({ snapshotEvery: 0.5 }, "snapshotEvery is a whole number from 1, not 0.5");
    const cluster = await Cluster.of([1]);
    await assert.rejects(cluster.at(1).propose("text" as never), {
      message: "a command is a Uint8Array, such as Buffer.from(text) makes, not a string",
    });
    await assert.rejects(cluster.at(1).propose(new Uint8Array(2 ** 21)), { code: "BadOption" });
    for (const options of [{ id: "" }, { id: 1 }, { id: "\ud800" }, { version: 0 }, { signal: 1 }, null])
      await assert.rejects(cluster.at(1).propose(text("x"), options as never), { code: "BadOption" });
    await assert.rejects(cluster.at(1).addMember(1.5, url(4)), { code: "BadOption" });
  });
});

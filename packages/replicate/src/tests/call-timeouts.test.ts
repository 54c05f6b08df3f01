/** Each call may have its own `timeoutMs`, which can be shorter or longer than the replica's. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { collect } from "../snapshots/state-stream.ts";
import { Cluster, Sentence, text, url } from "../testing/cluster.ts";

const CALLS = {
  propose: (replica, options) => replica.propose(text("a"), options),
  read: (replica, options) => replica.read(options),
  addMember: (replica, options) => replica.addMember(4, url(4), options),
  promoteMember: (replica, options) => replica.promoteMember(3, options),
  removeMember: (replica, options) => replica.removeMember(3, options),
  transferLeadership: (replica, options) => replica.transferLeadership(2, options),
  backup: (replica, options) => collect(replica.backup(options)),
};

describe("replicate/call-timeouts", () => {
  for (const [name, call] of Object.entries(CALLS))
    it(`ends each ${name}() at its own time`, async () => {
      const cluster = await Cluster.of([1]);
      const { world } = cluster;
      const startMs = world.nowMs;
      const secondsOf = (timeoutMs) =>
        call(cluster.at(1), { timeoutMs }).catch(({ code }) => {
          assert.match(code, /TimedOut|OutcomeUnknown/);
          return Math.floor((world.nowMs - startMs) / 1_000);
        });
      assert.deepEqual(await world.until(Promise.all([9_000, undefined, 1_000].map(secondsOf))), [9, 7, 1]);
      for (const timeoutMs of [0, "1", Number.NaN])
        await assert.rejects(call(cluster.at(1), { timeoutMs }), { code: "BadOption" });
    });

  it("ends the wait for a snapshot only if the call has a timeout", async () => {
    const snapshot = () => cluster.world.sleep(1, 9_000).then(() => text("[]"));
    const make = () => Object.assign(new Sentence(), { snapshot });
    const cluster = await Cluster.of([1], { members: { 1: url(1) }, make });
    await cluster.say(1, "a");
    const replica = cluster.at(1);
    const unlimited = replica.snapshot();
    for (const call of [(options) => replica.snapshot(options), (options) => collect(replica.backup(options))])
      await assert.rejects(cluster.world.until(call({ timeoutMs: 1_000 })), { code: "TimedOut" });
    await cluster.world.until(unlimited);
  });

  it("repeats a command that is lost long after the replica's own timeout", async () => {
    const cluster = await Cluster.of([1, 2, 3], { timeoutMs: 3_000 });
    await cluster.lead(1);
    await cluster.wordsAt(2);
    cluster.world.filter = (m) => (m.type === MessageType.MsgApp ? undefined : m);
    const result = cluster.at(2).propose(text("a"), { timeoutMs: 30_000 });
    await cluster.wait(13_000);
    await cluster.world.kill(1);
    cluster.world.filter = (m) => m;
    assert.equal(await cluster.world.until(result), "a");
  });
});

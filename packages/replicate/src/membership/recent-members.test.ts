/** Calls whose outcome depends on the members, on a replica whose list of members is out of date. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { Cluster, Sentence, text, url } from "../testing/cluster.ts";

const versioned = (version: number) => () => Object.assign(new Sentence(), { version });

/** Makes `call` as soon as replica 1 has slowly restored a snapshot from before the replicas 2 and 3 joined. */
async function afterRestart(call: (replica, cluster: Cluster) => Promise<unknown>): Promise<unknown> {
  const cluster = await Cluster.of([1], { members: { 1: url(1) }, make: versioned(1) });
  const { world } = cluster;
  await cluster.say(1, "a");
  await world.until(cluster.at(1).snapshot());
  for (const id of [2, 3]) {
    await world.until(cluster.at(1).addMember(id, url(id)));
    await cluster.join(id);
    await cluster.lead(id);
  }
  await cluster.wordsAt(1);
  await world.kill(1);
  const machine = Object.assign(versioned(2)(), { restore: () => world.sleep(1, 1_500) });
  const members = { 1: url(1), 2: url(22) };
  return world.until(world.start({ id: 1, members, machine }).then((replica) => call(replica, cluster)));
}

describe("replicate/recent-members", () => {
  it("refuses a version that members after the snapshot lack", async () => {
    await assert.rejects(
      afterRestart((replica) => replica.propose(text("new"), { version: 2 })),
      { code: "Refused", message: /^member 2 has version 1/ },
    );
  });

  it("refuses a removal that would destroy their quorum", async () => {
    const remove = (replica, { world }) => world.kill(2).then(() => replica.removeMember(1));
    await assert.rejects(afterRestart(remove), { code: "Refused", message: /member 2 does not respond$/ });
  });

  it("refuses the URL to which one of them has moved", async () => {
    await assert.rejects(
      afterRestart((replica) => replica.addMember(4, url(22))),
      /member 2 has moved/,
    );
  });

  it("transfers the leadership to one of them", async () => {
    assert.equal(await afterRestart((replica) => replica.transferLeadership(2).then(() => replica.status().leader)), 2);
  });

  it("proposes no new version from a replica that has missed the addition of an old member", async () => {
    const cluster = await Cluster.of([1, 2, 3], { make: versioned(2) });
    await cluster.lead(1);
    cluster.world.filter = (m) => (m.to === 3n && m.type === MessageType.MsgApp ? undefined : m);
    await cluster.world.until(cluster.at(1).addMember(4, url(4)));
    await cluster.join(4, { make: versioned(1) });
    await assert.rejects(cluster.say(3, "new", { version: 2 }), { code: "TimedOut" });
  });

  it("keeps the order of commands, and reads only for the first of a version", async () => {
    const cluster = await Cluster.of([1, 2, 3], { make: versioned(2) });
    await cluster.lead(1);
    await cluster.say(2, "a");
    const first = cluster.at(2).propose(text("b"), { version: 2 });
    assert.deepEqual([await cluster.say(2, "c"), await first], ["a b c", "a b"]);
    cluster.world.filter = (m) => (m.type === MessageType.MsgReadIndex ? undefined : m);
    assert.equal(await cluster.say(2, "d", { version: 2 }), "a b c d");
  });
});

/** Members that are added with `voter: false`. The random schedules check that only a call promotes them. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Cluster, url } from "../testing/cluster.ts";

async function withNonVoter(ids = [1, 2, 3]) {
  const members = Object.fromEntries(ids.map((id) => [id, url(id)]));
  const cluster = await Cluster.of(ids, { members, snapshotEvery: 2 });
  const until = <T>(call: Promise<T>) => cluster.world.until(call);
  await cluster.lead(1);
  await until(cluster.at(1).addMember(4, url(4), { voter: false }));
  return { cluster, until };
}

describe("replicate/non-voters", () => {
  it("serve, stay without a vote under a leader that has restored a snapshot, and vote after the call", async () => {
    const { cluster, until } = await withNonVoter();
    for (const word of "abc") await cluster.say(2, word);
    await cluster.join(4);
    assert.equal(await cluster.say(4, "d"), "a b c d");
    await cluster.restart(2);
    await cluster.lead(2);
    await cluster.wait(3_000);
    assert.equal(await cluster.wordsAt(4), "a b c d");
    const { learners, nonVoters } = cluster.at(2).status()!;
    assert.deepEqual({ learners, nonVoters }, { learners: [], nonVoters: [4] });
    await assert.rejects(cluster.lead(4), { code: "Refused", message: /does not vote/ });
    await until(Promise.all([1, 3, 4].map((id) => cluster.at(id).promoteMember(4))));
    await cluster.lead(4);
    assert.deepEqual(cluster.at(4).status()?.nonVoters, []);
  });

  it("can be added before the previous one runs, but are not promoted until they do", async () => {
    const { cluster, until } = await withNonVoter();
    await until(cluster.at(2).addMember(5, url(5), { voter: false }));
    await assert.rejects(until(cluster.at(2).promoteMember(4)), { code: "Refused", message: /4 does not respond/ });
    await assert.rejects(until(cluster.at(2).promoteMember(6)), { code: "Refused", message: /not in the cluster/ });
    await assert.rejects(cluster.at(2).addMember(6, url(6), { voter: "false" }), { code: "BadOption" });
  });

  for (const down of [3, 4])
    it(`can be added after a restart of all others, while ${down === 3 ? "a voter" : "a non-voter"} is down`, async () => {
      const { cluster, until } = await withNonVoter();
      await cluster.join(4);
      await cluster.wordsAt(4);
      await cluster.wait(300);
      for (const id of [1, 2, 3, 4]) await cluster.world.kill(id);
      for (const id of [1, 2, 3]) if (id !== down) await cluster.start(id);
      await until(cluster.at(2).addMember(5, url(5), { voter: false }));
    });

  it("are refused without blaming the release of a member that has never run", async () => {
    const cluster = await Cluster.of([1, 2]);
    const adding = cluster.at(2).addMember(5, url(5), { voter: false });
    await assert.rejects(cluster.world.until(adding), /member 3 does not respond/);
  });

  it("do not make the removal of the last voter wait", async () => {
    const { cluster, until } = await withNonVoter([1]);
    await cluster.join(4);
    await cluster.wordsAt(4);
    await assert.rejects(until(cluster.at(4).removeMember(1)), { code: "Refused", message: /last member/ });
  });
});

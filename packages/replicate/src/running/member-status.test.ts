import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Cluster, loggerInto, Sentence } from "../testing/cluster.ts";

class Digested extends Sentence {
  digest(): string {
    if (this.words.length < 3) throw new Error("database is locked");
    return this.words.join();
  }
}

describe("replicate/member-status", () => {
  it("shows the silence and the lag of a dead follower", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    await cluster.lead(1);
    await cluster.wait(1_000);
    await cluster.world.kill(3);
    await cluster.say(1, "a");
    await cluster.wait(3_000);
    const { peers, committed } = cluster.at(1).status()!;
    assert.deepEqual(
      Object.values(peers).map(({ silentMs, applied, stored }) => [Math.floor(silentMs / 1_000), applied, stored]),
      [
        [0, committed, committed],
        [3, committed - 1, committed - 1],
      ],
    );
  });

  it("reports a digest of the wrong type, and keeps running", async () => {
    let digest: unknown = 7;
    const cluster = await Cluster.of([1, 2], {
      make: () => Object.assign(new Sentence(), { digest: () => digest }),
      digestEvery: 1,
    });
    await cluster.say(1, "a");
    assert.match(cluster.at(1).status()!.digestError!, /not a number$/);
    digest = "7";
    await cluster.say(1, "b");
    assert.equal(cluster.at(1).status()!.digestError, undefined);
  });

  it("reports digests that differ, whenever the snapshots are taken, until they agree again", async () => {
    const lines: string[] = [];
    const cluster = await Cluster.of([], { make: () => new Digested(), digestEvery: 2, logger: loggerInto(lines) });
    for (const id of [1, 2, 3]) await cluster.start(id, { snapshotEvery: 2 + id });
    const divergedAfter = async (words: string): Promise<unknown[]> => {
      for (const word of words) await cluster.say(1, word);
      await cluster.wait(500);
      return [1, 2, 3].map((id) =>
        cluster
          .at(id)
          .status()
          ?.diverged.map((d) => `${d.member} ${d.here}`)
          .sort(),
      );
    };
    assert.deepEqual(await divergedAfter("abcdef"), [[], [], []]);
    assert.ok(lines.includes("the digest at index 4 failed: database is locked"));
    cluster.machines.get(3)!.words[0] = "z";
    assert.deepEqual(await divergedAfter("ghij"), [["3 digest"], ["3 digest"], ["1 digest", "2 digest"]]);
    assert.equal(lines.filter((line) => line.startsWith("replicas have diverged")).length, 4);
    cluster.machines.get(3)!.words[0] = "a";
    assert.deepEqual(await divergedAfter("kl"), [[], [], []]);
  });
});

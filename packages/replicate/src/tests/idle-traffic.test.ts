/** What a large cluster sends while nothing happens, and how soon it notices when something does. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sizeMessage } from "@quorate/proto";
import { Cluster, Sentence, url } from "../testing/cluster.ts";

/** The frame of a message in its stream, and the headers of its packet and of the acknowledgement. */
const OVERHEAD_BYTES = 8 + 2 * 66;

async function withNonVoters(count: number): Promise<Cluster> {
  const make = () => Object.assign(new Sentence(), { digest: () => "" });
  const cluster = await Cluster.of([1, 2, 3], { make, digestEvery: 2 });
  await cluster.lead(1);
  for (let id = 4; id <= count; id++) {
    await cluster.world.until(cluster.at(1).addMember(id, url(id), { voter: false }));
    await cluster.join(id);
  }
  await cluster.say(count, "a");
  await cluster.wait(1_000);
  return cluster;
}

describe("replicate/idle-traffic", () => {
  it("leaves a third of 100 kbit/s at a non-voter of 16 to the transport's own traffic", async () => {
    const cluster = await withNonVoters(16);
    let bytes = 0;
    cluster.world.filter = (m) => {
      if (m.from === 16n) bytes += sizeMessage(m) + OVERHEAD_BYTES;
      return m;
    };
    await cluster.wait(2_000);
    const kbitPerSecond = (8 * bytes) / 2_000;
    assert.ok(kbitPerSecond < 66, `${kbitPerSecond} kbit/s`);
  });

  it("shows a silent peer and a change as soon as a busy cluster would", async () => {
    const cluster = await withNonVoters(5);
    const peerAt = (at: number, id: number) => cluster.at(at).status()!.peers[id]!;
    for (let n = 0; n < 30; n++) {
      await cluster.wait(80);
      for (const [at, id, ms] of [
        [1, 5, 100],
        [5, 1, 100],
        [2, 3, 100],
        [2, 5, 1_000],
        [4, 5, 1_000],
      ])
        assert.ok(peerAt(at, id).silentMs <= ms, `replica ${at} has not heard from ${id}`);
    }
    await cluster.say(5, "b");
    await cluster.wait(100);
    assert.equal(peerAt(4, 5).applied, cluster.at(5).status()!.applied);
    await cluster.world.kill(5);
    await cluster.wait(300);
    for (const at of [1, 2, 3, 4]) assert.ok(peerAt(at, 5).silentMs >= 300);
  });

  it("lets a non-voter see at once which voters are alive", async () => {
    const cluster = await withNonVoters(5);
    for (const change of [() => cluster.at(4).promoteMember(5), () => cluster.at(4).removeMember(2)]) {
      await cluster.wait(1_040);
      const { nowMs } = cluster.world;
      await cluster.world.until(change());
      assert.ok(cluster.world.nowMs - nowMs <= 600, `${cluster.world.nowMs - nowMs} ms`);
    }
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import type { Replica } from "../replica.ts";
import { World } from "../simulation/world.ts";

const MEMBERS = { 1: "http://10.0.0.1:7000", 2: "http://10.0.0.2:7000", 3: "http://10.0.0.3:7000" };

/** Three replicas that add up numbers; the first leads. */
class Sums {
  readonly world = new World(new Prng("slow-disks"));
  readonly replicas: Replica<number>[] = [];
  readonly sums: number[] = [0, 0, 0];

  static async start(): Promise<Sums> {
    const made = new Sums();
    for (const id of [1, 2, 3]) await made.start(id);
    await made.add(1, 1);
    await made.world.until(made.of(1).transferLeadership(1));
    return made;
  }

  async start(id: number): Promise<void> {
    const { sums } = this;
    sums[id - 1] = 0;
    const machine = {
      apply: ([amount = 0]: Uint8Array) => (sums[id - 1]! += amount),
      snapshot: () => Uint8Array.of(sums[id - 1]!),
      restore: ([saved = 0]: Uint8Array) => {
        sums[id - 1] = saved;
      },
    };
    this.replicas[id - 1] = await this.world.start({ id, members: MEMBERS, machine, snapshotEvery: 8 });
  }

  of(id: number): Replica<number> {
    return this.replicas[id - 1]!;
  }

  add(id: number, amount: number): Promise<number> {
    return this.world.until(this.of(id).propose(Uint8Array.of(amount)));
  }
}

describe("replicate/slow-disks", () => {
  it("responds on the leader only once its own disk has the entry, even if the followers have it", async () => {
    const all = await Sums.start();
    all.world.stall(1);
    let answer: number | undefined;
    const asked = all.of(1).propose(Uint8Array.of(2));
    void asked.then((sum) => (answer = sum));
    while (all.sums[1] !== 3 || all.sums[2] !== 3) await all.world.pass(20);
    assert.deepEqual([all.of(1).status()?.leader, all.sums[0], answer], [1, 1, undefined]);
    all.world.resume(1);
    assert.equal(await all.world.until(asked), 3);
  });

  it("elects another leader when the leader's disk stalls", async () => {
    const all = await Sums.start();
    all.world.stall(1);
    const asked = all.of(1).propose(Uint8Array.of(2));
    while (all.of(2).status()?.leader !== 2 && all.of(2).status()?.leader !== 3) await all.world.pass(20);
    assert.equal(await all.add(2, 4), 7);
    all.world.resume(1);
    assert.equal(await all.world.until(asked), 3);
    await all.world.until(all.of(1).read());
    assert.deepEqual(all.sums, [7, 7, 7]);
  });

  it("starts again after a crash at any write of a snapshot from the leader, and of the entries after it", async () => {
    for (let writes = 0, last: string[] = []; !last.join().includes("saveSnapshot,save,save,save"); writes++) {
      const all = await Sums.start();
      all.world.network.cut(3);
      for (let n = 0; n < 20; n++) await all.add(1, 1);
      all.world.stall(3);
      all.world.network.heal(3);
      let sum = 21;
      for (last = []; last.length < writes;) {
        // The leader keeps appending, so that entries queue up after the snapshot.
        sum = await all.add(1, 1);
        const what = await all.world.write(3);
        if (what !== undefined) last.push(what);
      }
      await all.world.kill(3);
      await all.start(3);
      assert.equal(await all.add(3, 1), sum + 1, `killed after ${last.join(", ") || "nothing"}`);
      assert.equal(all.sums[2], sum + 1);
      assert.ok(writes < 100, "the leader sent no snapshot");
    }
  });
});

import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { ProcessCluster, request, rounds } from "@quorate/testkit";

const KILLS = rounds(6, 20);
const MEMBERS = [1, 2, 3];

describe("raftexample/processes, killed", () => {
  let cluster: ProcessCluster;

  before(async () => {
    cluster = await ProcessCluster.start({ places: 3, founders: 3, snapshotCount: 2_000 });
  });

  after(() => cluster.stop());

  it(`loses no acknowledged write while the leader is killed ${KILLS} times under load, and all stores end equal`, async () => {
    const load = cluster.startLoad(4, 20, 15);
    try {
      for (let kill = 1; kill <= KILLS; kill++) {
        const leader = await cluster.leader(MEMBERS);
        const acknowledged = load.acknowledged;
        await cluster.wait(`kill ${kill}: writes continue`, () => load.acknowledged > acknowledged || undefined);
        const exit = await cluster.end(leader, "SIGKILL");
        assert.equal(
          exit.signal,
          "SIGKILL",
          `member ${leader} had ended by itself: ${cluster.process(leader).output()}`,
        );
        cluster.startMember(leader);
      }
      await cluster.leader(MEMBERS);
    } finally {
      await load.stop();
    }
    await cluster.settled(MEMBERS);
    assert.deepEqual(load.problems, []);
    for (const id of MEMBERS) assert.deepEqual(await load.lostWrites(id), [], `read through ${id}`);
    // The load was effective: writes and reads succeeded between kills, and the kills interrupted some.
    assert.ok(load.acknowledged >= KILLS, `${load.acknowledged} writes were acknowledged`);
    assert.ok(load.reads > 0 && load.failures.length > 0);
    await cluster.settled(MEMBERS);
    const stores = await Promise.all(MEMBERS.map((id) => readStore(cluster.apiPort(id), load.keys)));
    assert.deepEqual(stores[1], stores[0]);
    assert.deepEqual(stores[2], stores[0]);
  });
});

/** The values of all keys as one member has applied them. */
async function readStore(port: number, keys: readonly string[]): Promise<Record<string, string>> {
  const store: Record<string, string> = {};
  for (const key of keys) {
    const { status, body } = await request(port, "GET", `/${key}?consistent=serializable`);
    if (status === 200) store[key] = body;
  }
  return store;
}

// Tests against three real members in this process: node --test cluster.test.mjs
import assert from "node:assert/strict";
import { after, before, it } from "node:test";
import { startCluster } from "quorate";

// An orderly exit removes the temporary data, also after Ctrl-C.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

let cluster;

before(async () => {
  cluster = await startCluster({ size: 3 });
});

after(() => cluster.close());

it("survives a crash of the leader", async () => {
  const db = cluster.client();
  await db.put("stock", "5");
  const leader = await cluster.leader();
  await leader.kill();
  assert.equal((await db.get("stock")).text(), "5");
  await leader.start();
});

it("serves no stale read behind a partition", async () => {
  const old = await cluster.leader();
  cluster.partition([old]);
  const next = await cluster.leader();
  await next.client().put("stock", "4");
  await assert.rejects(old.client({ timeoutMs: 500 }).get("stock"));
  cluster.heal();
  assert.equal((await old.client().get("stock")).text(), "4");
});

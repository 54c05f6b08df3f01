import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, put } from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";

const VERSIONS = 20;
const VALUE_BYTES = 200_000;

describe("server/physical compaction", () => {
  it("has freed the space when it responds, and kill -9 does not undo that", async (t) => {
    const cluster = await LabCluster.startFor(t, {
      mode: "spawned",
      size: 1,
      flags: ["--backend-batch-interval=500ms"],
    });
    const member = await cluster.leader();
    const versionsInUse = async (): Promise<number> => (await member.ready()).dbSizeInUse / VALUE_BYTES;
    for (let i = 0; i < VERSIONS; i++) await member.client.ok(KVService.put, put("a", "x".repeat(VALUE_BYTES)));
    await member.wait("every version is committed", async () => (await versionsInUse()) >= VERSIONS || undefined);

    await member.client.ok(KVService.compact, { revision: VERSIONS + 1, physical: true });
    assert.ok((await versionsInUse()) < 2);
    await member.kill();
    await cluster.boot(member);
    assert.ok((await versionsInUse()) < 2);
  });

  it("waits for no batch interval, and neither do Hash and concurrent calls of Defragment", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: ["--backend-batch-interval=1h"] });
    const { client } = await cluster.leader();
    for (const call of [
      () => client.ok(KVService.compact, { revision: 2, physical: true }),
      () => client.ok(MaintenanceService.hash, {}),
      () => Promise.all([1, 2, 3].map(() => client.ok(MaintenanceService.defragment, {}))),
    ]) {
      await client.ok(KVService.put, put("a", "1"));
      await call();
    }
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { compactAll, KEYS_PER_BATCH, LabCluster, put, scatteredPuts } from "@quorate/harness";
import { KVService, MaintenanceService, newHashRequest } from "@quorate/proto";

const BATCHES = 20_000 / KEYS_PER_BATCH;

describe("server/process: compaction and the quota", () => {
  it("compacts scattered keys without filling the quota", async (t) => {
    const flags = [`--quota-backend-bytes=${48 * 1024 * 1024}`, "--auto-defrag=false"];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags });
    const member = await cluster.leader();
    const committedSize = async (): Promise<number> => {
      // A hash waits for the backend's commit.
      await member.client.ok(MaintenanceService.hash, newHashRequest());
      return (await member.ready()).dbSize;
    };
    for (let i = 0; i < 3 * BATCHES; i++) await member.client.ok(KVService.txn, scatteredPuts(i % BATCHES, 78, 300));
    const before = await committedSize();

    await compactAll(member.client);
    await member.client.ok(KVService.put, put("first", "1"));
    const after = await committedSize();
    assert.ok(after <= 1.15 * before, `dbSize grew from ${before} to ${after}`);
    await member.client.ok(KVService.put, put("second", "2"));
  });
});

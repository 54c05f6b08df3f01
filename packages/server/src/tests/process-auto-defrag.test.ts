import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  compactAll,
  get,
  KEYS_PER_BATCH,
  LabCluster,
  type LabMember,
  STABLE_LEADER,
  scatteredPuts,
} from "@quorate/harness";
import { HealthService, KVService, newHealthCheckRequest } from "@quorate/proto";

const BATCHES = 12;
const MIB = 1024 * 1024;
const STARTED = "starting automatic defragmentation";
const FINISHED = "finished automatic defragmentation";

/** Writes about 14 MiB four times, and compacts. */
async function fragment(cluster: LabCluster): Promise<void> {
  const { client } = await cluster.leader();
  for (let i = 0; i < 4 * BATCHES; i++) await client.ok(KVService.txn, scatteredPuts(i % BATCHES, 8, 12_000));
  await compactAll(client);
}

function timeOf({ log }: LabMember, message: string): number {
  const lines = log.split("\n").filter((line) => line.includes(message));
  assert.equal(lines.length, 1);
  return Date.parse((JSON.parse(lines.join("")) as { ts: string }).ts);
}

describe("server/process: automatic defragmentation", () => {
  it("shrinks three members one at a time while they serve, and none that has it turned off", async (t) => {
    const off = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: ["--auto-defrag=false"] });
    await fragment(off);
    const flags = [...STABLE_LEADER, "--feature-gates=StopGRPCServiceOnDefrag=true"];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags });
    const health = cluster.members.map(({ client }) => client.stream(HealthService.watch));
    for (const { call } of health) {
      call.write(newHealthCheckRequest());
      call.end();
    }
    await fragment(cluster);

    for (const member of cluster.members) {
      await member.logged(FINISHED);
      assert.ok((await member.ready()).dbSize < 25 * MIB);
      const all = await member.client.ok(KVService.range, get("0", { rangeEnd: Uint8Array.of(0), keysOnly: true }));
      assert.equal(all.kvs.length, BATCHES * KEYS_PER_BATCH);
    }
    const runs = cluster.members.map((member) => [timeOf(member, STARTED), timeOf(member, FINISHED)] as const);
    const times = runs.sort(([a], [b]) => a - b).flat();
    assert.deepEqual(
      times,
      [...times].sort((a, b) => a - b),
    );
    for (const { messages } of health) assert.equal(messages.length, 1, "the serving status never changed");
    assert.ok((await (await off.leader()).ready()).dbSize > 50 * MIB);
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";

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
});

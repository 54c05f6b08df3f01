/** A running backup behind a relay that limits the rate. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, urlOf } from "@quorate/harness";
import { SlowLink } from "@quorate/testkit";
import { runBackup } from "../testing/node-running.ts";

async function behind(t, link, options = {}) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
  const endpoints = [urlOf(await link.open(cluster.members[0].place.clientPort))];
  return { near: await cluster.connect(), far: await cluster.connect({ endpoints, sync: false, ...options }) };
}

describe("backup/process-backup-slow-links", () => {
  it("saves a change that takes longer than the timeout of its other calls", { timeout: 90_000 }, async (t) => {
    const { near, far } = await behind(t, new SlowLink({ bytesPerSecond: 100_000 }, t), { timeoutMs: 4_000 });
    const { backup, lines, reports } = await runBackup(t, far);
    await reports(/^Saved a snapshot/);
    const { revision } = await near.put("k", "x".repeat(1_000_000));
    await backup.saved(revision);
    assert.doesNotMatch(lines.join("\n"), /Warning/);
  });
});

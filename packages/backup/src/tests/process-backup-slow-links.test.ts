/** A running backup behind a relay that limits the rate. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, urlOf } from "@quorate/harness";
import { SlowLink } from "@quorate/testkit";
import { runBackup } from "../testing/node-running.ts";

async function behind(t, link, options = {}, count = 1) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
  const endpoints = [];
  while (endpoints.length < count) endpoints.push(urlOf(await link.open(cluster.members[0].place.clientPort)));
  return { near: await cluster.connect(), far: await cluster.connect({ endpoints, sync: false, ...options }) };
}

describe("backup/process-backup-slow-links", { concurrency: true }, () => {
  it("receives large values only once through three endpoints on one thin link", { timeout: 120_000 }, async (t) => {
    const link = new SlowLink({ bytesPerSecond: 250_000 }, t);
    const { near, far } = await behind(t, link, {}, 3);
    const { backup, lines, reports } = await runBackup(t, far);
    await reports(/^Saved a snapshot/);
    const puts = await Promise.all([1, 2, 3, 4, 5].map((i) => near.put(`k${i}`, "x".repeat(1_000_000))));
    await backup.saved(Math.max(...puts.map(({ revision }) => revision)));
    assert.ok(link.carriedBytes < 5_500_000, `the link has carried ${link.carriedBytes} bytes`);
    assert.doesNotMatch(lines.join("\n"), /interrupted/);
  });

  it("saves a change that takes longer than the timeout of its other calls", { timeout: 90_000 }, async (t) => {
    const { near, far } = await behind(t, new SlowLink({ bytesPerSecond: 100_000 }, t), { timeoutMs: 4_000 });
    const { backup, lines, reports } = await runBackup(t, far);
    await reports(/^Saved a snapshot/);
    const { revision } = await near.put("k", "x".repeat(1_000_000));
    await backup.saved(revision);
    assert.doesNotMatch(lines.join("\n"), /Warning/);
  });
});

/** A running backup whose watch, snapshot or lease lookups are refused, cut, slow or silent. */
import assert from "node:assert/strict";
import { before, describe, it, type TestContext } from "node:test";
import type { Client } from "@quorate/client";
import { KEYS_PER_BATCH, LabCluster, SERVER_MAIN, scatteredPuts, suiteCluster } from "@quorate/harness";
import { KVService, LeaseService } from "@quorate/proto";
import { until } from "@quorate/testkit";
import { type BackupOptions, planRestore, readChanges, verifyBackup } from "../index.ts";
import { readCatalog } from "../testing/index.ts";
import { type Fault, relayedClient } from "../testing/node-method-relay.ts";
import { clusterKeys, restoredKeys } from "../testing/node-restored.ts";
import { FLAGS, runBackup, type TestBackup } from "../testing/node-running.ts";

/** The TTL that the log has for the put of a revision. */
async function ttlAt(dir: string, revision: number): Promise<number | undefined> {
  let ttl: number | undefined;
  for await (const changes of readChanges(planRestore(await readCatalog(dir), revision)))
    for (const event of changes.at(-1)!.events) ttl = event.type === "put" ? event.ttl : undefined;
  return ttl;
}

describe("backup/process-backup-stalls", { concurrency: true }, () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1, flags: FLAGS });
  let db: Client;
  before(async () => {
    db = await cluster.connect();
  });

  const put = async (key: string, lease?: bigint): Promise<number> => (await db.put(key, "v", { lease })).revision;
  const disturbed = async (
    t: TestContext,
    method: string,
    fault: Fault,
    options: Partial<BackupOptions> = {},
  ): Promise<TestBackup & { heal(): void }> => {
    const faults = new Map([[method, fault]]);
    const client = await relayedClient(t, cluster.members[0]!.place.clientPort, faults);
    return { ...(await runBackup(t, client, options)), heal: () => faults.clear() };
  };

  it("records a gap for a deletion that a member cannot send, and none for comparing that revision", async (t) => {
    const program = [process.execPath, "--max-old-space-size=64", SERVER_MAIN];
    const small = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: FLAGS, program });
    const client = await small.connect();
    for (let batch = 0; batch < 50_000 / KEYS_PER_BATCH; batch += 20)
      await Promise.all(
        Array.from({ length: 20 }, (_, i) => client.call(KVService.txn, scatteredPuts(batch + i, 8, 1))),
      );
    const first = await runBackup(t, client);
    await first.backup.saved(1);
    const { revision } = await client.delete({ prefix: "" });
    await first.reports(/has more events than a member can send, so the log lacks revision \d+$/);
    await first.backup.saved(revision);
    await first.backup.stop();

    // Both start by requesting the deletion again.
    const runs = [await runBackup(t, client, { dir: first.dir }), await runBackup(t, client)];
    assert.ok(runs[0]!.backup.status().gapAgeMs < 3_600_000, "the first scrape shows the gap of an earlier run");
    for (const { reports } of runs) await reports(/^Saving changes/);
    const later = (await client.put("later", "v")).revision;
    for (const { backup, dir } of runs) {
      await backup.saved(later);
      await backup.stop();
      assert.equal(backup.status().gaps, 0);
      assert.deepEqual(await restoredKeys(dir, later), await clusterKeys(client, later));
    }
    const { catalog, problems } = await verifyBackup(first.dir);
    assert.deepEqual([catalog.gaps.map((gap) => [gap.after, gap.last]), problems], [[[revision - 1, revision]], []]);
  });

  it("reports and counts a watch that ends each time that it is created", async (t) => {
    const { backup, reports, heal } = await disturbed(t, "Watch", "cut");
    await reports(/cannot save changes, and will keep trying: the watch was interrupted: /);
    assert.ok(backup.status().failures.changes > 0);
    heal();
    await backup.saved(await put("cut"));
  });

  it("reports a watch that delivers nothing, and replaces it", async (t) => {
    await put("silent");
    const { backup, reports, heal } = await disturbed(t, "Watch", "stall", { stallTimeoutMs: 500 });
    await reports(/cannot save changes, and will keep trying: the watch has delivered nothing for 0.5 s/);
    assert.equal(backup.status().ageMs, Number.POSITIVE_INFINITY);
    heal();
    await backup.saved(await put("silent"));
  });

  it("reports a snapshot that stops arriving, and takes another", async (t) => {
    const { backup, reports, heal } = await disturbed(t, "Snapshot", "stall", { stallTimeoutMs: 500 });
    await reports(/cannot take a snapshot, and will keep trying: the member has sent nothing for 0.5 s/);
    assert.ok(backup.status().failingTasks > 0);
    await reports(/the backup is behind the cluster by an unknown time/);
    heal();
    await backup.saved(1);
  });

  it("waits for the TTL of a lease over a slow link", async (t) => {
    const { backup, dir } = await disturbed(t, "LeaseTimeToLive", { delayMs: 800 });
    await backup.saved(1);
    const revision = await put("slow", (await db.leases.grant(86_400)).lease);
    await backup.saved(revision);
    assert.equal(await ttlAt(dir, revision), 86_400);
  });

  it("saves no put whose TTL it cannot read, and says why", async (t) => {
    const { backup, dir } = await runBackup(t, db);
    await backup.saved(1);
    await backup.stop();
    const revision = await put("refused", (await db.leases.grant(86_400)).lease);
    const second = await disturbed(t, "LeaseTimeToLive", "refuse", { dir });
    await second.reports(/cannot save changes, and will keep trying: cannot read the TTL of a lease: /);
    assert.ok(second.backup.status().revision < revision);
    second.heal();
    await second.backup.saved(revision);
    assert.equal(await ttlAt(dir, revision), 86_400);
  });

  it("looks a lease up again if its id is granted again", async (t) => {
    const { backup, dir } = await runBackup(t, db);
    await backup.saved(1);
    for (const TTL of [100, 86_400]) {
      await db.call(LeaseService.leaseGrant, { ID: 7n, TTL });
      const revision = await put("again", 7n);
      await backup.saved(revision);
      assert.equal(await ttlAt(dir, revision), TTL);
      await db.leases.revoke(7n);
    }
  });

  it("continues to save changes while it cannot read the auth status, and reports that", async (t) => {
    const { backup, reports, heal } = await disturbed(t, "AuthStatus", "refuse");
    await reports(/cannot check for changes of users and roles/);
    await backup.saved(await put("status"));
    heal();
    await until(() => backup.status().failingTasks === 0, "the recovery");
  });
});

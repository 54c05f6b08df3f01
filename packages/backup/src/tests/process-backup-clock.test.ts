/** A running backup whose wall clock jumps. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it, type TestContext } from "node:test";
import type { Client } from "@quorate/client";
import { suiteCluster } from "@quorate/harness";
import { tempFolder, until } from "@quorate/testkit";
import { authOfSnapshot } from "../folder/node-snapshot-image.ts";
import { type RunningBackup, renderBackupMetrics } from "../index.ts";
import { readCatalog } from "../testing/index.ts";
import { relayedClient } from "../testing/node-method-relay.ts";
import { FLAGS, runBackup } from "../testing/node-running.ts";

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;

/** Returns a function that sets how far the wall clock of this process is from the real time. */
function wrongClock(t: TestContext): (offsetMs: number) => void {
  const { now } = Date;
  t.after(() => (Date.now = now));
  return (offsetMs) => (Date.now = () => now() + offsetMs);
}

function snapshotsIn(dir: string): string[] {
  return readdirSync(dir).filter((name) => name.endsWith(".db"));
}

/** Waits until the backup has made this many further observations of the cluster. */
async function observed(backup: RunningBackup, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const fromMs = performance.now();
    await until(() => performance.now() - fromMs > backup.status().ageMs, "another mark");
  }
}

describe("backup/process-backup-clock", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1, flags: FLAGS });
  let db: Client;
  before(async () => {
    db = await cluster.connect();
  });

  it("takes one snapshot when the clock is set back, and restores users that change afterwards", async (t) => {
    const setClock = wrongClock(t);
    const { backup, dir, reports } = await runBackup(t, db);
    await backup.saved(1);
    setClock(-8 * HOUR_MS);
    await until(() => snapshotsIn(dir).length > 1, "a snapshot with the new time");
    await observed(backup, 3);
    assert.equal(snapshotsIn(dir).length, 2);

    await db.auth.roles.add("later");
    await reports(/because auth has changed/);
    const { name } = (await readCatalog(dir)).snapshots.at(-1)!;
    assert.deepEqual(authOfSnapshot(join(dir, name)), await db.auth.status());
  });

  it("reports its true age after the clock is set back, and none for a folder from the future", async (t) => {
    const setClock = wrongClock(t);
    const { backup, dir } = await runBackup(t, db);
    await backup.saved(1);
    await backup.stop();
    const { ageMs } = backup.status();
    setClock(-8 * HOUR_MS);
    assert.ok(backup.status().ageMs >= ageMs && ageMs > 0);

    const cutOff = await relayedClient(t, cluster.members[0]!.place.clientPort, new Map([["Watch", "refuse"]]));
    for (const folder of [dir, tempFolder()]) {
      const metrics = renderBackupMetrics((await runBackup(t, cutOff, { dir: folder })).backup.status());
      for (const name of ["age", "snapshot_age", "auth_age", "gap_age"])
        assert.ok(metrics.includes(`\nquorate_backup_${name}_seconds +Inf\n`), metrics);
    }
  });

  it("removes a snapshot from the future, and keeps the floor when the clock jumps a year ahead", async (t) => {
    const setClock = wrongClock(t);
    const dir = tempFolder();
    /** Returns the revision of its snapshot. */
    const runAt = async (offsetMs: number): Promise<number> => {
      setClock(offsetMs);
      const { revision } = await db.put("k", "v");
      const { backup, reports } = await runBackup(t, db, {
        dir,
        snapshotIntervalMs: HOUR_MS,
        retentionMs: YEAR_MS * 9,
      });
      await reports(/^Saved a snapshot/);
      await backup.stop();
      return revision;
    };
    await runAt(2 * YEAR_MS);
    const revisions = [await runAt(0), await runAt(2 * HOUR_MS)];
    setClock(YEAR_MS);
    const { backup, reports } = await runBackup(t, db, { dir, snapshotIntervalMs: HOUR_MS, retentionMs: HOUR_MS });
    await reports(/^Removed/);
    await backup.stop();
    const { snapshots } = await readCatalog(dir);
    assert.deepEqual(
      snapshots.slice(0, 2).map(({ revision }) => revision),
      revisions,
    );
  });
});

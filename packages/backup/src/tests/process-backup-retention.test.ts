/** Which retention a backup uses if it is not given one. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { suiteCluster } from "@quorate/harness";
import { tempFolder, until } from "@quorate/testkit";
import { type BackupOptions, openBackups } from "../index.ts";
import { FLAGS, runBackup } from "../testing/node-running.ts";

const DAY_MS = 24 * 60 * 60_000;
const RECIPIENT = "age15m2ktdace9kel4g80nlz6c5ylg5kyntxzwrht3gu9455utchacjsfc99ku";

describe("backup/process-backup-retention", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1, flags: FLAGS });

  it("deletes by the retention of the last run", async (t) => {
    const [db, dir] = [await cluster.connect(), tempFolder()];
    const first = await runBackup(t, db, { dir, retentionMs: 1 });
    await first.backup.saved((await db.put("k", "1")).revision);
    await first.backup.stop();
    const { backup, reports } = await runBackup(t, db, { dir, snapshotIntervalMs: 1 });
    for (const value of ["2", "3"]) {
      await db.put("k", value);
      const changedMs = Date.now();
      await until(() => backup.status().lastSnapshotMs > changedMs, "another snapshot");
    }
    await reports(/^Removed the files before/);
  });

  it("keeps the retention until a run gives another, also in a new series", async (t) => {
    const [db, dir] = [await cluster.connect(), tempFolder()];
    const daysAfter = async (options: Partial<BackupOptions>): Promise<number[]> => {
      const { backup } = await runBackup(t, db, { dir, ...options });
      await backup.saved((await db.put("k", "v")).revision);
      await backup.stop();
      return (await openBackups(dir)).map(({ retentionMs }) => retentionMs / DAY_MS);
    };
    assert.deepEqual(await daysAfter({ retentionMs: 90 * DAY_MS }), [90]);
    assert.deepEqual(await daysAfter({}), [90]);

    // Earlier releases have recorded no retention.
    const path = join(dir, "backup.json");
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), retentionMs: undefined }));
    assert.deepEqual(await daysAfter({}), [7]);
    assert.deepEqual(await daysAfter({ retentionMs: 30 * DAY_MS }), [30]);
    assert.deepEqual(await daysAfter({ recipients: [RECIPIENT] }), [30, 30]);
    assert.deepEqual(await daysAfter({ recipients: [RECIPIENT], retentionMs: 2 * DAY_MS }), [2, 30]);
    assert.deepEqual(await daysAfter({ recipients: [RECIPIENT] }), [2, 30]);
  });
});

/** A running backup against Quorate, etcd 3.5 and etcd 3.7. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it, type TestContext } from "node:test";
import { type Client, op } from "@quorate/client";
import { LabCluster, suiteCluster } from "@quorate/harness";
import { tempFolder, until } from "@quorate/testkit";
import {
  type BackupOptions,
  openBackups,
  planRestore,
  type RunningBackup,
  readChanges,
  revisionAt,
  verifyBackup,
} from "../index.ts";
import { readCatalog } from "../testing/index.ts";
import { clusterKeys, restoredKeys } from "../testing/node-restored.ts";
import { FLAGS, runBackup, SERVERS } from "../testing/node-running.ts";

for (const { name, lab, skip } of SERVERS)
  describe(`backup/process-backup: ${name}`, { skip }, () => {
    const cluster = suiteCluster({ mode: "spawned", size: 1, flags: FLAGS, ...lab });
    let db: Client;
    before(async () => {
      db = await cluster.connect();
    });

    const put = async (key: string, value = "v"): Promise<number> => (await db.put(key, value)).revision;
    const start = async (t: TestContext, dir: string, options: Partial<BackupOptions> = {}): Promise<RunningBackup> =>
      (await runBackup(t, db, { dir, ...options })).backup;
    /** Runs a backup until it has saved one more revision. */
    const saveOnce = async (t: TestContext, dir: string): Promise<number> => {
      const revision = await put("once");
      const backup = await start(t, dir);
      await backup.saved(revision);
      await backup.stop();
      return revision;
    };
    const assertRestores = async (dir: string, revision: number): Promise<void> =>
      assert.deepEqual(await restoredKeys(dir, revision), await clusterKeys(db, revision), `revision ${revision}`);

    it("saves every revision of an empty cluster, with leases and times, in files that only the owner reads", async (t) => {
      const dir = join(tempFolder(), "new");
      const backup = await start(t, dir);
      await backup.saved(1);
      const { lease } = await db.leases.grant(900);
      await db.put(Uint8Array.of(0, 255), "");
      await db.txn({ success: [op.put("a", "1"), op.put("b", "2"), op.delete(Uint8Array.of(0, 255))] });
      // Deleting these takes several fragments of a watch response.
      for (const letter of "wxyz") await db.put(`long/${letter.repeat(700_000)}`, letter, { lease });
      await backup.saved(7);
      const timeMs = Date.now() + 1;
      await until(() => Date.now() - backup.status().ageMs > timeMs + 1, "the backup to see the cluster after that");
      await db.leases.revoke(lease);
      await backup.saved(await put("a"));
      await backup.stop();

      for (let revision = 1; revision <= 9; revision++) await assertRestores(dir, revision);
      const catalog = await readCatalog(dir);
      assert.deepEqual(await revisionAt(catalog, timeMs), { revision: 7, isExact: true });
      assert.ok(catalog.segments.reduce((sum, { bytes }) => sum + bytes, 0) < 100_000, "the log is compressed");
      const modes = readdirSync(dir).map((file) => statSync(join(dir, file)).mode & 0o777);
      if (process.platform !== "win32")
        assert.deepEqual([statSync(dir).mode & 0o777, ...new Set(modes)], [0o700, 0o600]);
      await db.delete({ prefix: "" });
      await db.compact(await put("a"), { physical: true });
      await db.maintenance.defragment(db.endpoints[0]!.url);
    });

    it("catches up after a stop without changing a finished file, and records the TTL of a lease", async (t) => {
      const dir = tempFolder();
      await saveOnce(t, dir);
      const files = readdirSync(dir).map((file) => [file, readFileSync(join(dir, file))] as const);
      const { lease } = await db.leases.grant(900);
      await db.put("leased", "1", { lease });
      const backup = await start(t, dir);
      const { revision } = await db.put("leased", "2", { lease });
      await backup.saved(revision);
      await assertRestores(dir, revision);
      const ttls: (number | undefined)[] = [];
      for await (const changes of readChanges(planRestore(await readCatalog(dir), revision)))
        for (const event of changes.flatMap(({ events }) => events)) if (event.type === "put") ttls.push(event.ttl);
      assert.deepEqual(ttls, [900, 900]);
      await backup.stop();
      for (const [file, bytes] of files) assert.deepEqual(readFileSync(join(dir, file)), bytes);
      assert.equal((await readCatalog(dir)).snapshots.length, 1);
    });

    it("records a gap if the next revision is the compacted one, and takes a snapshot at once", async (t) => {
      const dir = tempFolder();
      const saved = await saveOnce(t, dir);
      const { revision } = await db.txn({ success: [op.put("kept", "1"), op.delete("once")] });
      await db.compact(revision, { physical: true });
      const backup = await start(t, dir);
      await backup.saved(revision);
      await backup.saved(await put("later"));
      assert.equal(backup.status().gaps, 1);
      const { catalog, problems } = await verifyBackup(dir);
      assert.deepEqual(problems, []);
      assert.deepEqual(
        catalog.gaps.map((gap) => [gap.after, gap.last]),
        [[saved, revision]],
      );
      for (const one of [revision, revision + 1]) await assertRestores(dir, one);
    });

    it("has no gap after a compaction at the saved revision, and knows the revision of such a snapshot", async (t) => {
      const dir = tempFolder();
      await put("doomed");
      const { revision } = await db.delete("doomed");
      await db.compact(revision, { physical: true });
      const first = await start(t, dir);
      await first.saved(revision);
      await first.stop();
      await assertRestores(dir, await saveOnce(t, dir));
      const { snapshots, gaps } = await readCatalog(dir);
      assert.deepEqual([snapshots.map((one) => one.revision), gaps], [[revision], []]);
    });

    it("begins a new history for a cluster that has gone back, also once it has passed the saved revision again", async (t) => {
      const [member] = cluster.members;
      const { dataDir } = member!.place;
      const restart = async (change: () => void): Promise<void> => {
        await member!.stop();
        change();
        await cluster.boot(member!);
        await db.count();
      };
      await restart(() => cpSync(dataDir, `${dataDir}.old`, { recursive: true }));
      const { backup, dir, reports } = await runBackup(t, db);
      await backup.saved(1);
      const saved = await put("history", "first");
      await backup.saved(saved);
      const [stopped, firstKeys] = [tempFolder(), await clusterKeys(db, saved)];
      cpSync(dir, stopped, { recursive: true });
      await restart(() => {
        rmSync(dataDir, { recursive: true });
        renameSync(`${dataDir}.old`, dataDir);
      });
      await reports(/^Beginning a new series .*is at revision \d+, but \d+ has been saved/);

      assert.equal(await put("history", "second"), saved);
      const last = await put("history", "third");
      const later = await runBackup(t, db, { dir: stopped });
      await later.reports(/^Beginning a new series .*differs from the saved one/);
      await Promise.all([backup.saved(last), later.backup.saved(last)]);
      for (const folder of [dir, stopped]) {
        await assertRestores(folder, last);
        const [, { history } = { history: "" }] = await openBackups(folder);
        assert.deepEqual(await restoredKeys(folder, saved, { history }), firstKeys);
      }
    });

    if (name !== "Quorate") return;

    for (const hasId of [true, false]) {
      const folder = hasId ? "a new folder" : "a folder from before history IDs";
      it(`recognizes another history for ${folder}, also if that has compacted the saved revisions`, async (t) => {
        const [member] = cluster.members;
        const dir = tempFolder();
        await saveOnce(t, dir);
        if (!hasId) {
          const path = join(dir, "backup.json");
          const identity = (): Record<string, unknown> => JSON.parse(readFileSync(path, "utf8"));
          writeFileSync(path, JSON.stringify({ ...identity(), historyId: undefined }));
          const running = await start(t, dir);
          await cluster.wait("the folder has the ID", () => identity()["historyId"]);
          await running.stop();
        }
        await member!.stop();
        await cluster.boot(member!, ["--force-new-cluster"]);
        await db.count();
        await put("history");
        await db.compact(await put("history"));
        const names = readdirSync(dir);
        const { backup, reports } = await runBackup(t, db, { dir });
        await reports(/^Beginning a new series .*history ID is \w+, not \w+/);
        await backup.saved(await put("history"));
        await backup.stop();
        assert.deepEqual(readdirSync(dir), [...names, "history-0002"].sort());
      });
    }

    it("applies the retention, but keeps older files in place of a damaged snapshot", async (t) => {
      const dir = tempFolder();
      const periodic = await start(t, dir, { snapshotIntervalMs: 1 });
      for (const _ of [1, 2, 3, 4]) {
        await put("periodic");
        const changedMs = Date.now();
        await until(() => periodic.status().lastSnapshotMs > changedMs, "another snapshot");
      }
      const revision = await put("periodic");
      await periodic.saved(revision);
      await periodic.stop();
      const [intact, damaged, newest] = (await readCatalog(dir)).snapshots.slice(-3);
      truncateSync(join(dir, damaged!.name), 5_000);

      const lines: string[] = [];
      const backup = await start(t, dir, { retentionMs: 1, report: (line) => lines.push(line) });
      await until(() => lines.some((line) => line.startsWith("Removed")), "the retention");
      await backup.stop();
      const { catalog, problems } = await verifyBackup(dir);
      assert.deepEqual(
        [catalog.snapshots, problems],
        [[intact, newest], [`${join(dir, damaged!.name)} is damaged: it is incomplete`]],
      );
      assert.deepEqual(
        catalog.ranges.map(({ first, last }) => [first, last]),
        [[intact!.revision, revision]],
      );
      assert.ok(lines.some((line) => line.includes(damaged!.name)));
      assert.equal(backup.status().damagedFiles, 1);
    });

    it("reports files that were removed or cannot be read, and replaces its last snapshot", async (t) => {
      const dir = tempFolder();
      for (const _ of [1, 2, 3]) await saveOnce(t, dir);
      const { segments, snapshots } = await readCatalog(dir);
      rmSync(join(dir, segments.find(({ after, last }) => last > after)!.name));
      const holed = await start(t, dir);
      await holed.stop();
      assert.equal(holed.status().missingRevisions, 1);
      writeFileSync(join(dir, snapshots[0]!.name), "");
      const { backup, reports } = await runBackup(t, db, { dir, retentionMs: 1_000 });
      assert.equal(backup.status().damagedFiles, 1);
      await reports(/lacks the file with revision \d+$/);
      await reports(/cannot read .*snapshot-/);
      await reports(/^Saved a snapshot/);

      const { name: replaced } = (await readCatalog(dir)).snapshots.at(-1)!;
      const revision = await put("removed");
      await backup.saved(revision);
      rmSync(join(dir, replaced));
      await reports(/something else has removed .*snapshot-/);
      await reports(new RegExp(`^Saved a snapshot of revision ${revision}$`));
    });

    it("refuses its cluster if that has started again without data", async (t) => {
      const single = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: FLAGS });
      const [member, client] = [single.members[0]!, await single.connect()];
      const { backup, dir } = await runBackup(t, client);
      await backup.saved((await client.put("k", "v")).revision);
      await member.stop();
      rmSync(member.place.dataDir, { recursive: true });
      await single.boot(member);
      await assert.rejects(backup.done, { code: "OtherHistory", message: /started without its data/ });
      assert.equal((await openBackups(dir)).length, 1);
    });

    it("stays recent while the cluster is idle, and stops if its folder is removed", async (t) => {
      const dir = tempFolder();
      const backup = await start(t, dir);
      await backup.saved(await put("idle"));
      const idleFromMs = Date.now();
      await until(() => backup.status().ageMs < Date.now() - idleFromMs - 1_000, "a later state without a change");
      rmSync(dir, { recursive: true, maxRetries: 5 });
      await put("idle");
      await assert.rejects(backup.done, { code: "Missing", message: /moved or removed while the backup was running/ });
    });
  });

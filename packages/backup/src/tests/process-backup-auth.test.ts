/** Snapshots after changes of auth, against Quorate, etcd 3.5 and etcd 3.7. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { isDeepStrictEqual } from "node:util";
import type { Client } from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { until, waitUntil } from "@quorate/testkit";
import { authOfSnapshot } from "../folder/node-snapshot-image.ts";
import { readCatalog } from "../testing/index.ts";
import { type Fault, relayedClient } from "../testing/node-method-relay.ts";
import { FLAGS, runBackup, SERVERS } from "../testing/node-running.ts";

/** Waits until a restore of the newest revision gives the cluster's auth state. */
async function hasAuthOf(admin: Client, dir: string): Promise<void> {
  const auth = await admin.auth.status();
  await waitUntil(`a snapshot has ${JSON.stringify(auth)}`, 60_000, async () => {
    const { name } = (await readCatalog(dir)).snapshots.at(-1)!;
    return isDeepStrictEqual(authOfSnapshot(join(dir, name)), auth) || undefined;
  });
}

describe("backup/process-backup-auth", { concurrency: true }, () => {
  it("keeps trying if its token has expired at the first snapshot of a run", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: FLAGS });
    // Without the auth status it cannot know that auth is disabled.
    const faults = new Map<string, Fault>().set("AuthStatus", "refuse").set("Snapshot", "expire");
    const { backup, reports } = await runBackup(
      t,
      await relayedClient(t, cluster.members[0]!.place.clientPort, faults),
    );
    await Promise.race([backup.done, reports(/cannot take a snapshot, and will keep trying: .*invalid auth token/)]);
    faults.clear();
    await backup.saved(1);
  });

  for (const { name, lab, skip } of SERVERS) {
    const start = async (t: TestContext): Promise<{ admin: Client; anonymous: Client }> => {
      const flags = [...FLAGS, "--bcrypt-cost=4"];
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags, ...lab });
      const [admin, anonymous] = [await cluster.connect({ user: "root", password: "a" }), await cluster.connect()];
      await admin.auth.users.add("root", "a");
      await admin.auth.users.grantRole("root", "root");
      return { admin, anonymous };
    };

    it(`${name}: follows enabling, a burst of changes, and a change while it was stopped`, { skip }, async (t) => {
      const { admin } = await start(t);
      const { backup, dir, reports } = await runBackup(t, admin);
      await backup.saved(1);
      await admin.auth.enable();
      await backup.saved((await admin.put("secret", "v")).revision);
      await hasAuthOf(admin, dir);
      await reports(/^Saved a snapshot of revision \d+, because auth has changed$/);

      for (let i = 0; i < 20; i++) await admin.auth.users.add(`user${i}`, "a");
      await admin.auth.roles.add("readers");
      await hasAuthOf(admin, dir);
      await backup.stop();

      await admin.auth.users.changePassword("user0", "b");
      await runBackup(t, admin, { dir });
      await hasAuthOf(admin, dir);
    });

    it(`${name}: without credentials it reports that auth was enabled, and continues later`, { skip }, async (t) => {
      const { admin, anonymous } = await start(t);
      const first = await runBackup(t, anonymous);
      await first.backup.saved(1);
      await first.backup.stop();
      // This run has not taken a snapshot when auth is enabled.
      const startMs = performance.now();
      const { backup, dir, reports } = await runBackup(t, anonymous, { dir: first.dir });
      await reports(/^Saving changes/);
      await until(() => performance.now() - startMs > backup.status().authAgeMs, "it has read the auth status");
      await admin.auth.enable();
      await reports(/cannot save changes, and will keep trying: .*user name is empty/);
      assert.ok(backup.status().failingTasks > 0);
      const { revision } = await admin.put("k", "v");
      await admin.auth.disable();
      await backup.saved(revision);
      await hasAuthOf(admin, dir);
    });
  }
});

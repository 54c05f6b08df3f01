/** A waiting backup beside an etcd that starts empty and is then restored. Its cluster ID never changes. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import { openBackups, startBackup } from "@quorate/backup";
import { LabCluster, put, restoreFlags, SERVER_MAIN } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { commandOutput, etcdRelease, tempFolder } from "@quorate/testkit";
import { loseVolumes } from "../testing/node-restore-from.ts";

const { program, skip } = etcdRelease("3.6");

describe("cli/process-backup-empty-etcd", { skip, concurrency: true }, () => {
  for (const bump of [[], ["--bump-revision=1000", "--mark-compacted"]]) {
    it(`notices a restore with ${bump[0] ?? "the saved revision"}`, async (t) => {
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, program });
      const [member] = cluster.members;
      const [dir, file] = [tempFolder(), join(tempFolder(), "saved.db")];
      const write = async (value) => (await member.client.ok(KVService.put, put("a", value))).header.revision;
      const first = await write("first");
      const backup = await startBackup({ client: await cluster.connect(), dir, waitsIfRefused: true });
      t.after(() => backup.stop());
      await backup.saved(first);
      await backup.saved(await write("saved"));
      await commandOutput(process.execPath, [SERVER_MAIN, "snapshot", "save", file, `--endpoints=${member.clientUrl}`]);

      await loseVolumes([member]);
      await cluster.boot(member);
      await cluster.wait("the backup refuses the cluster", () => backup.status().conflict);
      await loseVolumes([member]);
      const etcdutl = join(dirname(program[0]), "etcdutl");
      await commandOutput(etcdutl, ["snapshot", "restore", file, ...restoreFlags(member), ...bump]);
      await cluster.boot(member);
      await member.ready();
      const revision = await write("restored");
      await cluster.wait("the backup saves the cluster", () => backup.status().revision === revision || undefined);
      assert.equal(backup.status().conflict, undefined);
      assert.equal((await openBackups(dir)).length, 2);
    });
  }
});

/** The bundled commands with an encrypted bucket, and the scheduled test of a restore. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { connect } from "@quorate/client";
import { LabCluster, urlOf } from "@quorate/harness";
import { freePort, skipWithoutS3, startS3, tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const KEY_FILE = join(import.meta.dirname, "../../../backup/testdata/format-2.key");
const RECIPIENT = /age1\w+/.exec(readFileSync(KEY_FILE, "utf8"))![0];

describe("cli/process-backup-bucket", { skip: skipWithoutS3() }, () => {
  it("tests its restores, notices damage, and restores only with the identity", async (t) => {
    const [s3, cluster] = await Promise.all([startS3(), LabCluster.startFor(t, { mode: "inside", size: 1 })]);
    t.after(() => s3.stop());
    const [endpoint, port, url] = [urlOf(cluster.members[0]!.place.clientPort), await freePort(), `${s3.url}/prod`];
    const db = await connect({ endpoints: [endpoint], timeoutMs: 60_000, connectTimeoutMs: 60_000 });
    t.after(() => db.close({ force: true }));
    for (const key of ["a", "b", "a"]) await db.put(key, "v", { ttl: 900 });
    const ctl = new Ctl({ ...s3.env, ETCDCTL_ENDPOINTS: endpoint, TMPDIR: tempFolder() });
    const flags = ["--write-interval=100ms", "--verify-interval=1s", `--listen-metrics=127.0.0.1:${port}`];
    const running = ctl
      .with({ QUORATE_BACKUP_TO: url, QUORATE_BACKUP_ENCRYPT_TO: RECIPIENT, QUORATE_BACKUP_IDENTITY: KEY_FILE })
      .start("backup", "run", ...flags);
    t.after(() => running.stop("SIGKILL"));
    const metrics = async (): Promise<string> => (await fetch(`${urlOf(port)}/metrics`)).text();
    await running.shows(/Saved a snapshot/);
    await db.put("c", "v");
    const { revision } = await db.delete("b");
    await running.shows(new RegExp(`Verified a restore of revision ${revision}: its keys equal the cluster's`));
    assert.match(await metrics(), /^quorate_backup_verify_success\{method="restore"\} 1$/m);

    const dataDir = tempFolder();
    const refused = await ctl.run("backup", "restore", url, "--data-dir", dataDir);
    assert.match(refused.err, /s3:\/\/backups\/prod is encrypted: an identity file/);
    const restored = await ctl.run("backup", "restore", url, "--data-dir", dataDir, "--identity", KEY_FILE, "--json");
    assert.equal(restored.code, 0, restored.err);
    assert.deepEqual([JSON.parse(restored.out).revision, readdirSync(dataDir)], [revision, ["member"]]);

    const snapshot = readdirSync(join(s3.dir, "prod")).find((name) => name.endsWith(".db.age"))!;
    const bytes = readFileSync(join(s3.dir, "prod", snapshot));
    writeFileSync(join(s3.dir, "prod", snapshot), Uint8Array.from(bytes).with(999, bytes[999]! ^ 1));
    await running.shows(/the test of revision \d+ has failed: .*\.db\.age is damaged/);
    assert.match(await metrics(), /^quorate_backup_verify_success\S* 0$/m);
    assert.equal((await running.stop("SIGTERM")).code, 0);
    assert.ok(!existsSync(join(s3.dir, "prod/writer.json")));
    const withoutKey = await ctl.run("backup", "verify", url, "--revision", `${revision}`);
    assert.match(withoutKey.err, /its SHA-256 is not that of its summary/);
  });
});

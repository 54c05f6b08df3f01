/** The bundled commands with an encrypted bucket, and the scheduled test of a restore. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabCluster, urlOf } from "@quorate/harness";
import { freePort, listenOnLoopback, skipWithoutS3, startS3, tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const KEY_FILE = join(import.meta.dirname, "../../../backup/testdata/format-2.key");
const RECIPIENT = /age1\w+/.exec(readFileSync(KEY_FILE, "utf8"))![0];

describe("cli/process-backup-bucket", { skip: skipWithoutS3() }, () => {
  it("tests its restores, notices damage, and restores only with the identity", async (t) => {
    const [s3, cluster] = await Promise.all([startS3(), LabCluster.startFor(t, { mode: "inside", size: 1 })]);
    t.after(() => s3.stop());
    const [endpoint, port, url] = [urlOf(cluster.members[0]!.place.clientPort), await freePort(), `${s3.url}/prod`];
    const db = await cluster.connect();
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
    assert.deepEqual([JSON.parse(restored.out).savedRevision, readdirSync(dataDir)], [revision, ["member"]]);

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

  it("finds its credentials in a profile and by web identity, and says when it has none", async (t) => {
    const s3 = await startS3();
    t.after(() => s3.stop());
    const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_ENDPOINT_URL_S3: endpoint, ...rest } = s3.env;
    const list = async (env: Record<string, string>): Promise<string> =>
      (await new Ctl({ ...rest, ...env }).run("backup", "list", s3.url)).err;
    const [config, token] = [join(tempFolder(), "config"), join(tempFolder(), "token")];
    const profile = [`endpoint_url = ${endpoint}`, `aws_access_key_id = ${id}`, `aws_secret_access_key = ${secret}`];
    writeFileSync(config, ["[profile p]", ...profile].join("\r\n"));
    writeFileSync(token, "the-pod's-token");
    const credentials =
      `<AccessKeyId>${id}</AccessKeyId><SecretAccessKey>${secret}</SecretAccessKey>` +
      "<SessionToken>session</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>";
    const sts = createServer((_, response) => {
      const tag = "AssumeRoleWithWebIdentity";
      response.end(
        `<${tag}Response><${tag}Result><Credentials>${credentials}</Credentials></${tag}Result></${tag}Response>`,
      );
    });
    t.after(() => sts.close().closeAllConnections());
    const webIdentity = {
      AWS_ENDPOINT_URL_S3: endpoint!,
      AWS_ENDPOINT_URL_STS: urlOf(await listenOnLoopback(sts)),
      AWS_ROLE_ARN: "arn:aws:iam::000000000000:role/backup",
      AWS_WEB_IDENTITY_TOKEN_FILE: token,
    };
    for (const env of [{ AWS_CONFIG_FILE: config, AWS_PROFILE: "p" }, webIdentity])
      assert.equal(await list(env), "Error: s3://backups is not a backup: it has no backup.json\n");
    assert.match(await list({ AWS_ENDPOINT_URL_S3: endpoint! }), /^Error: cannot list s3:.*; set AWS_ACCESS_KEY_ID/);
  });
});

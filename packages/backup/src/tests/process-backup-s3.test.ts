/** A running backup and its readers on a real S3 server, with faults between them. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, describe, it, type TestContext } from "node:test";
import type { Client } from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { type S3Server, skipWithoutS3, startS3, until } from "@quorate/testkit";
import {
  type BackupOptions,
  openBackups,
  planRestore,
  readChanges,
  renderBackupMetrics,
  verifyBackup,
} from "../index.ts";
import { openStore } from "../store/node-open-store.ts";
import { readCatalog } from "../testing/index.ts";
import { newAgeKey } from "../testing/node-age-key.ts";
import { clusterKeys, restoredKeys } from "../testing/node-restored.ts";
import { FLAGS, runBackup, type TestBackup } from "../testing/node-running.ts";
import { type Fault, type S3Relay, startS3Relay } from "../testing/node-s3-relay.ts";

const MB = 1024 * 1024;

describe("backup/s3", { skip: skipWithoutS3() }, () => {
  let [s3, relay, cluster, db] = [] as unknown as [S3Server, S3Relay, LabCluster, Client];
  before(async () => {
    [s3, cluster] = await Promise.all([startS3(), LabCluster.start({ mode: "inside", size: 1, flags: FLAGS })]);
    const copy = join(s3.dir, "copy");
    mkdirSync(copy);
    // These sort first.
    for (let i = 0; i < 1_001; i++) writeFileSync(join(copy, `a${i}`), "");
    cpSync(join(import.meta.dirname, "../../testdata/format-1"), copy, { recursive: true });
    [relay, db] = [await startS3Relay(s3.port), await cluster.connect()];
    Object.assign(process.env, s3.env, { AWS_ENDPOINT_URL_S3: relay.url, AWS_MAX_ATTEMPTS: "2" });
  });
  afterEach(() => {
    relay.fault = () => undefined;
  });
  after(async () => {
    relay?.close();
    await Promise.all([cluster?.stop(), s3?.stop()]);
  });

  let count = 0;
  const put = async (): Promise<number> => (await db.put(`key/${count++ % 5}`, `value ${count}`)).revision;
  const start = (t: TestContext, prefix: string, options: Partial<BackupOptions> = {}): Promise<TestBackup> =>
    runBackup(t, db, { dir: `${s3.url}/${prefix}`, flushIntervalMs: 50, ...options });
  const stored = (prefix: string): string[] => readdirSync(join(s3.dir, prefix));
  /** The next requests that match get the fault. Resolves when all have. */
  const inject = (fault: Fault, pattern: RegExp, times: number): Promise<void> => {
    let left = times;
    relay.fault = (request) => (left > 0 && pattern.test(request) && left-- > 0 ? fault : undefined);
    return until(() => left === 0, `${times} requests like ${pattern}`);
  };
  const assertRestoresAll = async (dir: string, options = {}): Promise<void> => {
    const { problems, catalog } = await verifyBackup(dir, options);
    assert.deepEqual([problems, catalog.ranges.length], [[], 1]);
    for (let revision = catalog.ranges[0]!.first; revision <= catalog.ranges[0]!.last; revision++)
      assert.deepEqual(await restoredKeys(dir, revision, options), await clusterKeys(db, revision));
  };

  it("merges and sweeps its pieces, also under a reader, with encryption and an odd prefix", async (t) => {
    const key = await newAgeKey();
    const options = { recipients: [key.recipient], retentionMs: 1_000 };
    const first = await start(t, "a b/ü+%", options);
    for (const _ of [1, 2, 3, 4]) await first.backup.saved(await put());
    const plan = planRestore(await readCatalog(first.dir, key), first.backup.status().revision);
    assert.ok(plan.segments.length >= 3 && plan.segments.every(({ name }) => name.endsWith(".piece")));
    await first.backup.stop();
    assert.ok(!stored("a b/ü+%").includes("writer.json"));

    const { backup, dir } = await start(t, "a b/ü+%", options);
    await backup.saved(await put());
    await until(() => !plan.segments.some(({ name }) => stored("a b/ü+%").includes(name)), "the sweep");
    const revisions: number[] = [];
    for await (const changes of readChanges(plan)) revisions.push(...changes.map(({ revision }) => revision));
    assert.deepEqual(revisions, [plan.revision - 2, plan.revision - 1, plan.revision]);
    await assertRestoresAll(dir, key);
  });

  it("waits for the service at its start, and reports the age of what is in the bucket during an outage", async (t) => {
    relay.fault = () => "reset";
    const { backup, dir, reports } = await start(t, "outage");
    await reports(/cannot use the bucket, and will keep trying: cannot list s3:\/\/backups\/outage: /);
    assert.deepEqual([backup.status().ageMs, backup.status().failingTasks], [Infinity, 1]);
    relay.fault = () => undefined;
    const saved = await put();
    await backup.saved(saved);

    relay.fault = (request) => (request.startsWith("PUT") ? "throttle" : undefined);
    const [unsaved, writtenMs] = [await put(), performance.now()];
    await reports(/cannot save changes, and will keep trying: cannot write .* 503 SlowDown/);
    await until(() => backup.status().failures.changes > 3, "further attempts");
    assert.ok(performance.now() - writtenMs <= backup.status().ageMs);
    assert.deepEqual([backup.status().revision, (await readCatalog(dir)).ranges[0]?.last], [saved, saved]);
    relay.fault = () => undefined;
    await backup.saved(unsaved);
    await assertRestoresAll(dir);
  });

  it("keeps a valid log when uploads succeed and their responses are lost", async (t) => {
    const { backup, dir } = await start(t, "lost", { segmentIntervalMs: 200 });
    await backup.saved(await put());
    for (const pattern of [/^PUT .*\.piece/, /^PUT .*\.seg/]) {
      let isDone = false;
      const injected = inject("lose", pattern, 2).finally(() => (isDone = true));
      while (!isDone) await Promise.race([backup.saved(await put()), injected]);
      await backup.saved(await put());
    }
    assert.ok(backup.status().failures.changes >= 1);
    await backup.stop();
    await assertRestoresAll(dir);
  });

  it("lets a second writer wait, take over from one that is cut off, and hand back", async (t) => {
    const first = await start(t, "two");
    await first.backup.saved(await put());
    const way = await startS3Relay(s3.port);
    t.after(() => way.close());
    process.env["AWS_ENDPOINT_URL_S3"] = way.url;
    const second = await start(t, "two");
    await second.reports(/is in use by a process on ".*"; waiting until it stops writing/);
    process.env["AWS_ENDPOINT_URL_S3"] = relay.url;
    await first.backup.saved(await put());
    assert.deepEqual(
      way.requests.filter((request) => !request.startsWith("GET")),
      [],
    );

    const metrics = (): string => renderBackupMetrics(second.backup.status());
    assert.doesNotMatch(metrics(), /age_seconds|timestamp_seconds/);
    assert.match(metrics(), /^quorate_backup_standby 1$/m);

    relay.fault = () => "reset";
    await second.backup.saved(await put());
    assert.match(metrics(), /^quorate_backup_age_seconds .*^quorate_backup_standby 0$/ms);
    relay.fault = () => undefined;
    await first.reports(/another process has taken over/);
    await first.reports(/waiting until it stops writing/);
    await second.backup.stop();
    await first.backup.saved(await put());
    await assertRestoresAll(first.dir);
  });

  it("uploads in parts, aborts a failed upload, and continues a download that is cut", async () => {
    const store = await openStore(`${s3.url}/large`);
    const bytes = randomBytes(9 * MB);
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < bytes.length; at += 700_000) yield bytes.subarray(at, at + 700_000);
    }
    const aborts = (): number => relay.requests.filter((request) => /^DELETE .*uploadId/.test(request)).length;
    relay.fault = (request) => (/partNumber=2|^DELETE/.test(request) ? "reset" : undefined);
    await assert.rejects(store.writeLarge("snapshot-1", chunks(), bytes.length), /cannot write s3:.*snapshot-1/);
    relay.fault = () => undefined;
    assert.deepEqual([...(await store.list())], []);
    const failedAborts = aborts();
    await store.removeUnfinished();
    assert.equal(aborts(), failedAborts + 1);

    await Promise.all([inject("reset", /partNumber=2/, 1), store.writeLarge("snapshot-1", chunks(), bytes.length)]);
    const [read, injected] = [[] as Uint8Array[], inject("cut", /^GET .*snapshot-1/, 3)];
    for await (const chunk of store.read("snapshot-1")) read.push(chunk);
    await injected;
    assert.ok(Buffer.concat(read).equals(bytes));
    store.close();
  });

  it("reads a folder of format 1 that was copied to a bucket, through several pages of its listing", async () => {
    assert.deepEqual(await restoredKeys(`${s3.url}/copy`, 11), ["c=5 7 11 5 0"]);
    assert.ok(relay.requests.some((request) => request.includes("continuation-token")));
  });

  it("tells a prefix without a backup from a missing bucket and from wrong credentials", async (t) => {
    assert.deepEqual(await openBackups(`${s3.url}/nothing`), []);
    await assert.rejects(openBackups("s3://other/x"), /cannot list s3:\/\/other\/x: 404 NoSuchBucket/);
    process.env["AWS_SECRET_ACCESS_KEY"] = "wrong";
    t.after(() => Object.assign(process.env, { AWS_SECRET_ACCESS_KEY: s3.env["AWS_SECRET_ACCESS_KEY"] }));
    await assert.rejects((await start(t, "refused")).backup.done, /403 SignatureDoesNotMatch/);
  });
});

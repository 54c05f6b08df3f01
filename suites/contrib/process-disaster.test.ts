/**
 * Deletes all three volumes under writes, twice. The Kubernetes and Compose files alone must bring the cluster back from
 * an encrypted bucket, with every write that is older than the backup's age metric showed.
 */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { skipWithoutS3, startS3 } from "@quorate/testkit";
import { type Container, DEPLOYMENTS, type Deployment } from "./testing/containers.ts";
import { fetchText, inSandboxes, type RunningContainers } from "./testing/running-containers.ts";

const SAMPLE_KEY = join(import.meta.dirname, "../../packages/backup/testdata/format-2.key");
const IDENTITY = "/run/secrets/quorate/identity.txt";
/** The metric must cover so many writes of a cluster before that is lost. */
const COVERED_WRITES = 50;

type Write = { readonly key: string; readonly revision: number; readonly ackedMs: number };
type Header = { readonly header: { readonly revision: string } };

const behaviour = "restores from an encrypted bucket after all volumes are deleted, twice";
await inSandboxes({ main: import.meta.filename, name: "disaster", behaviour, skip: skipWithoutS3() }, run);

async function run(file: string, containers: RunningContainers): Promise<void> {
  const { sandbox, start } = containers;
  const s3 = await startS3();
  const identity = readFileSync(SAMPLE_KEY, "utf8");
  mkdirSync(dirname(IDENTITY), { recursive: true });
  writeFileSync(IDENTITY, identity);
  const deployment = DEPLOYMENTS[file]!({
    ...s3.env,
    QUORATE_BACKUP_TO: `${s3.url}/cluster`,
    QUORATE_BACKUP_ENCRYPT_TO: /age1\w+/.exec(identity)![0],
    QUORATE_BACKUP_IDENTITY: IDENTITY,
  });
  const all = [...deployment.members, deployment.backup];
  try {
    for (const container of all) {
      assert.equal(container.identityPath, IDENTITY);
      for (const name of ["AWS_ACCESS_KEY_ID", "AWS_ENDPOINT_URL_S3", "AWS_EC2_METADATA_DISABLED"])
        assert.equal(container.env[name], s3.env[name]);
      sandbox.create(container);
      await containers.forwardLoopback(container, s3.port);
    }
    start(all);
    const promised: Write[] = [];
    for (const round of [1, 2]) await loseAndRecover(containers, deployment, { round, promised });
    const files = readdirSync(s3.dir, { recursive: true, encoding: "utf8" });
    const encrypted = files.filter((name) => name.endsWith(".db.age")).map((name) => dirname(name));
    assert.ok(encrypted.includes("cluster") && encrypted.includes("cluster/history-0002"), files.join());
  } finally {
    await s3.stop();
  }
}

/** @param promised Gets the writes that must survive from now on. */
async function loseAndRecover(
  containers: RunningContainers,
  { members, backup }: Deployment,
  { round, promised }: { readonly round: number; readonly promised: Write[] },
): Promise<void> {
  const { sandbox, start, stop, wait, call } = containers;
  const writes: Write[] = [];
  const ending = new AbortController();
  const writers = members.map((member) => write(member, `w/${round}/${member.host}/`, writes, ending.signal));
  try {
    const covered = await wait("the age metric covers writes of this cluster", async () => {
      const askedMs = Date.now();
      const metrics = await fetchText(`http://${backup.host}:2381/metrics`);
      const ageMs = 1_000 * Number(/^quorate_backup_age_seconds (\S+)$/m.exec(metrics ?? "")?.[1]);
      const older = writes.filter(({ ackedMs }) => ackedMs < askedMs - ageMs);
      return older.length >= COVERED_WRITES ? older : undefined;
    });
    await stop(members, "SIGKILL");
    promised.push(...covered);
  } finally {
    ending.abort();
    await Promise.all(writers);
  }
  const lostMs = Date.now();
  for (const member of members) sandbox.emptyVolume(member);
  start(members);

  const revisions = new Set<number>();
  let kept = 0;
  for (const member of members) {
    const range = { key: btoa("w/"), range_end: btoa("w0") };
    const { header, kvs = [] } = await call<Header & { kvs?: { key: string }[] }>(member, "kv/range", range);
    const keys = new Set(kvs.map(({ key }) => atob(key)));
    const missing = promised.filter(({ key }) => !keys.has(key));
    assert.deepEqual(missing, [], member.host);
    revisions.add(Number(header.revision));
    kept = writes.filter(({ key }) => keys.has(key)).length;
  }
  assert.equal(revisions.size, 1);
  assert.ok(writes.every(({ revision }) => revision < Math.min(...revisions)));
  console.log(`round ${round}: back after ${Date.now() - lostMs} ms, with ${kept} of ${writes.length} writes`);
}

async function write({ host }: Container, prefix: string, acked: Write[], signal: AbortSignal): Promise<void> {
  for (let i = 0; !signal.aborted; i++) {
    const key = `${prefix}${i}`;
    const text = await fetchText(`http://${host}:2379/v3/kv/put`, JSON.stringify({ key: btoa(key) }));
    const ackedMs = Date.now();
    if (text !== undefined)
      acked.push({ key, ackedMs, revision: Number((JSON.parse(text) as Header).header.revision) });
    // It only paces the load.
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

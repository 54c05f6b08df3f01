/** A snapshot of a running cluster becomes a new cluster, whether Quorate or etcdutl restores it. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it, type TestContext } from "node:test";
import { type BucketName, concatBytes, messageOf } from "@quorate/base";
import {
  assertSameHash,
  get,
  getPrefix,
  LabCluster,
  LabMember,
  newPlace,
  pairs,
  put,
  restoreFlags,
  suiteCluster,
} from "@quorate/harness";
import {
  AlarmAction,
  AlarmType,
  encodeUtf8,
  KVService,
  MaintenanceService,
  newAlarmRequest,
  newHashKVRequest,
  newSnapshotRequest,
  newStatusRequest,
} from "@quorate/proto";
import { dataDir, findBackend, mapBytes, openLmdbBackend } from "@quorate/storage";
import { Progress } from "@quorate/telemetry";
import { fixturePath } from "@quorate/testkit";
import { readSnapshotCommand } from "../snapshot/command.ts";
import { type Restored, restoreSnapshot } from "../snapshot/node-restore.ts";

const KEYS = 50;

describe("cli/process-restore", () => {
  const cluster = suiteCluster({ mode: "inside", size: 3 });
  /** What the cluster saved before it was lost. */
  let backup: string;
  before(async () => {
    const { client } = await cluster.leader();
    for (let i = 0; i < KEYS; i++) await client.ok(KVService.put, put(`/k/${i}`, `${i}`));
    const memberID = (await client.ok(MaintenanceService.status, newStatusRequest())).header?.memberId ?? 0n;
    const alarm = (action: AlarmAction): Promise<unknown> =>
      client.ok(MaintenanceService.alarm, newAlarmRequest({ action, memberID, alarm: AlarmType.NOSPACE }));
    // Every restored cluster that takes a write below has dropped it.
    await alarm(AlarmAction.ACTIVATE);
    const saving = client.stream(MaintenanceService.snapshot);
    saving.call.send(newSnapshotRequest());
    await saving.ended;
    backup = join(cluster.root, "backup.db");
    writeFileSync(backup, concatBytes(saving.messages.map(({ blob }) => blob)));
    await alarm(AlarmAction.DEACTIVATE);
    await client.ok(KVService.put, put("/late", "lost"));
    await loseAll(cluster);
  });

  async function loseAll({ members }: LabCluster): Promise<void> {
    for (const member of members) {
      await member.stop();
      rmSync(member.place.dataDir, { recursive: true });
    }
  }

  function restore(...argv: string[]): Promise<Restored> {
    const command = readSnapshotCommand(["restore", ...argv]);
    assert.ok(command.kind === "restore", JSON.stringify(command));
    return restoreSnapshot(command.request, new Progress({ isTerminal: false, write: () => {} }));
  }

  /** A member that is a cluster of its own, not started, and the flags that restore it. */
  async function loneMember(name: string): Promise<{ readonly member: LabMember; readonly flags: string[] }> {
    const member = new LabMember(await newPlace(cluster.root, name), "inside");
    return { member, flags: restoreFlags(member) };
  }

  /** Starts it until the test ends. */
  async function serve(t: TestContext, member: LabMember, flags: readonly string[] = []): Promise<void> {
    await member.serveFor(t, [`--initial-cluster=${member.place.name}=${member.peerUrl}`, ...flags]);
  }

  async function holdsBackup({ client }: LabMember): Promise<void> {
    const { kvs } = await client.ok(KVService.range, getPrefix("/"));
    assert.deepEqual(pairs(kvs).sort(), Array.from({ length: KEYS }, (_, i) => `/k/${i}=${i}`).sort());
  }

  it("makes a new cluster of members that restore the same file", async () => {
    for (const member of cluster.members) {
      const flags = restoreFlags(member, cluster.members);
      const { plan } = await restore(backup, ...flags, "--initial-cluster-token=again");
      assert.equal(plan.members.length, 3);
      assert.deepEqual(readdirSync(member.place.dataDir), ["member"]);
    }
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    const leader = await cluster.leader();
    for (const member of cluster.members) await holdsBackup(member);
    await leader.client.ok(KVService.put, put("/after", "1"));
    await assertSameHash(cluster);
    await Promise.all(cluster.members.map((member) => member.stop()));
  });

  for (const isAlone of [true, false]) {
    it(`refuses a member that was not restored and starts ${isAlone ? "after" : "with"} the others`, async (t) => {
      const others = await LabCluster.startFor(t, { mode: "inside", size: 3 });
      await loseAll(others);
      const [forgotten, ...restored] = others.members;
      assert.ok(forgotten !== undefined);
      for (const member of restored) await restore(backup, ...restoreFlags(member, others.members));
      const why = /the other members were restored from a snapshot/;
      if (isAlone) {
        await Promise.all(restored.map((member) => others.boot(member)));
        await others.leader();
        await assert.rejects(others.boot(forgotten), why);
      } else {
        await others.boot(forgotten);
        await Promise.all(restored.map((member) => others.boot(member)));
        const end = await forgotten.ended();
        assert.match("kind" in end && end.kind === "failed" ? messageOf(end.error) : "", why);
        // Two restored members remain, and may still have to elect a leader.
        await others.leader();
      }
      assert.equal(existsSync(join(forgotten.place.dataDir, "member/backend")), false);
      for (const member of restored) await holdsBackup(member);
    });
  }

  const FIXTURE = fixturePath("snapshot-save-3.5.30.db");
  // HashKV of etcd 3.5.30 over what etcdutl 3.5.30 restored of this file.
  const AS_IN_ETCD = [
    { flags: [], revision: 39, compacted: 20, hash: 912_707_084 },
    { flags: ["--bump-revision=1000", "--mark-compacted"], revision: 1_039, compacted: 1_039, hash: 3_792_547_247 },
  ] as const;
  for (const { flags: more, revision, compacted, hash } of AS_IN_ETCD) {
    it(`holds what etcd would hold at revision ${revision}`, async (t) => {
      const { member, flags } = await loneMember(`at${revision}`);
      assert.equal((await restore(FIXTURE, ...flags, ...more)).revision, revision);
      await serve(t, member);
      const own = await member.client.ok(MaintenanceService.hashKV, newHashKVRequest());
      assert.deepEqual([own.header?.revision, own.compactRevision, own.hash], [revision, compacted, hash]);
      const old = await member.client.failure(KVService.range, get("k1", { revision: 19 }));
      assert.match(old, /required revision has been compacted/);
    });
  }

  it("puts the log where --wal-dir says", async (t) => {
    const { member, flags } = await loneMember("apart");
    const wal = `--wal-dir=${join(cluster.root, "logs/apart")}`;
    await restore(backup, ...flags, wal);
    await serve(t, member, [wal]);
    await holdsBackup(member);
    assert.ok(readdirSync(join(cluster.root, "logs/apart")).some((name) => name.endsWith(".wal")));
    assert.equal(existsSync(join(member.place.dataDir, "member/wal")), false);
  });

  it("keeps the version of the backup, so that the old flags start it", async (t) => {
    const { member, flags } = await loneMember("newer");
    const image = join(cluster.root, "newer.db");
    await restore(backup, ...flags);
    await exportBackend(member, image, { cluster: ["clusterVersion", "3.8.0"] });
    await exportBackend(member, `${image}.3.7`, { cluster: ["clusterVersion", "3.7.0"] });
    rmSync(member.place.dataDir, { recursive: true });
    await assert.rejects(restore(image, ...flags, "--skip-hash-check"), /newer\.db, which speaks 3\.8\.0/);
    assert.equal(existsSync(member.place.dataDir), false);
    await restore(`${image}.3.7`, ...flags, "--skip-hash-check");
    await serve(t, member, ["--advertise-version=3.7.1"]);
    await holdsBackup(member);
    await member.stop();
    await serve(t, member);
    assert.equal((await member.ready()).version, "3.7.1");
  });

  it("keeps auth enabled if the snapshot has it enabled", async (t) => {
    const { member, flags } = await loneMember("users");
    const image = join(cluster.root, "users.db");
    await restore(backup, ...flags);
    await exportBackend(member, image, { auth: ["authEnabled", "\u0001"] });
    rmSync(member.place.dataDir, { recursive: true });
    await restore(image, ...flags, "--skip-hash-check");
    await member.start([`--initial-cluster=${member.place.name}=${member.peerUrl}`]);
    t.after(() => member.stop());
    // A status request needs a user too.
    await member.logged("ready to serve client requests");
    assert.equal(await member.client.failure(KVService.put, put("other", "1")), "3 etcdserver: user name is empty");
  });

  it("starts from a directory restored by etcdutl, even after an interrupted start", async (t) => {
    const { member, flags } = await loneMember("etcd");
    await restore(backup, ...flags);
    const { snap } = dataDir(member.place.dataDir);
    const ours = await exportBackend(member, `${snap}/db`);
    renameSync(ours, `${ours}.tmp`);
    await serve(t, member);
    await holdsBackup(member);
    assert.ok(existsSync(ours));
    await member.client.ok(KVService.put, put("other", "1"));
    await member.stop();
    await serve(t, member);
    await holdsBackup(member);
  });

  it("leaves a directory that it cannot start from to etcd", async () => {
    const { member, flags } = await loneMember("foreign");
    await restore(backup, ...flags);
    const { root, snap } = dataDir(member.place.dataDir);
    await exportBackend(member, `${snap}/db`, { cluster: ["clusterVersion", "3.8.0"] });
    rmSync(join(root, "member/backend"), { recursive: true });
    const before = readFileSync(`${snap}/db`);
    const why = /which speaks 3\.8\.0: this release knows 3\.4 to 3\.7/;
    await assert.rejects(member.start([`--initial-cluster=foreign=${member.peerUrl}`]), why);
    assert.deepEqual(readFileSync(`${snap}/db`), before);
    assert.equal(existsSync(join(root, "member/backend")), false);
  });
});

type Row = readonly [key: string, value: string];

/** Writes a stopped member's data as a bbolt file, with some rows replaced. Returns the path of its backend. */
async function exportBackend(
  { place }: LabMember,
  image: string,
  rows: Readonly<Partial<Record<BucketName, Row>>> = {},
): Promise<string> {
  const file = findBackend(dataDir(place.dataDir)) ?? "";
  const onFailure = (error: Error): void => assert.fail(error);
  const backend = await openLmdbBackend({ file, mapSizeBytes: mapBytes(0), onFailure });
  for (const [bucket, [key, value]] of Object.entries(rows))
    backend.put(bucket as BucketName, encodeUtf8(key), encodeUtf8(value));
  assert.ok(backend.startCommit(backend.committed));
  await backend.flushed();
  const chunks: Uint8Array[] = [];
  for await (const chunk of (await backend.exportImage()).chunks) chunks.push(chunk.slice());
  writeFileSync(image, concatBytes(chunks));
  await backend.close();
  return file;
}

/** A restore gives what the cluster had, or says how it differs: auth, size, leases; and it needs no /tmp. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { startBackup } from "@quorate/backup";
import { readCatalog } from "@quorate/backup/testing";
import { concatBytes, latin1FromBytes, MemoryBackend } from "@quorate/base";
import { op, RestoredLeases, saveSnapshot } from "@quorate/client";
import { detachedKeys, ETCD_RELEASES, keysAt, LabCluster, restoreFlags } from "@quorate/harness";
import { leaseKey } from "@quorate/machine";
import { encodeRevision, META_SCHEDULED_COMPACT } from "@quorate/mvcc";
import { AlarmType, encodeAlarmMember, encodeLease } from "@quorate/proto";
import { BboltImage, bytesSource, exportImage, newSha256, withDigest } from "@quorate/storage";
import { tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const FLAGS = [
  `--quota-backend-bytes=${8 * 2 ** 20}`,
  "--bcrypt-cost=4",
  "--heartbeat-interval=20",
  "--election-timeout=200",
];
const [ETCD] = ETCD_RELEASES;
const DAY = 86_400;
const revisionOf = async (db) => (await db.range({ key: "none" })).revision;

/** One member, and its backup. */
class Lab {
  dir = join(tempFolder(), "backup");

  async start() {
    this.cluster = await LabCluster.start({ mode: "inside", size: 1, flags: FLAGS });
    this.db = await this.cluster.connect({ connectTimeoutMs: 5_000 });
    this.ctl = new Ctl({ ETCDCTL_ENDPOINTS: this.cluster.clientUrls.join(), ETCDCTL_COMMAND_TIMEOUT: "60s" });
  }

  /** Runs the backup during `work`, and until it has all revisions. `work` can wait for that too. */
  async backUp(work, { client = this.db, ...options } = {}) {
    const backup = await startBackup({ client, dir: this.dir, ...options });
    const saved = async () => backup.saved(await revisionOf(client));
    try {
      await saved();
      await work?.(saved);
      await saved();
    } finally {
      await backup.stop();
    }
  }

  /** Resolves to a time that the running backup has observed. */
  async observedTime() {
    const timeMs = Date.now() + 1;
    await this.cluster.wait("the backup covers that time", async () => {
      return (await readCatalog(this.dir)).ranges.at(-1).toMs > timeMs + 100 || undefined;
    });
    return new Date(timeMs).toISOString();
  }

  /** Adds a snapshot of the current state, and keeps the earlier ones. Resolves to its path. */
  async snapshot(client = this.db) {
    const sinceMs = Date.now();
    const find = async () => (await readCatalog(this.dir)).snapshots.find(({ timeMs }) => timeMs > sinceMs);
    await this.backUp(() => this.cluster.wait("there is a new snapshot", find), { client, snapshotIntervalMs: 500 });
    return join(this.dir, (await find()).name);
  }

  run(...flags) {
    return this.ctl.run("backup", "restore", this.dir, ...flags);
  }

  /** Restores a member, and starts it. */
  async restored(t, ...flags) {
    const target = await LabCluster.placeFor(t, { mode: "inside", size: 1, flags: FLAGS });
    const [member] = target.members;
    const { code, err } = await this.run(...restoreFlags(member), ...flags);
    assert.equal(code, 0, err);
    await target.bootAll();
    return { db: await target.connect({ connectTimeoutMs: 5_000 }), err };
  }

  /** Copies the backup to another folder, and changes the rows of the copy's last snapshot. */
  async withRows(change) {
    const copy = Object.assign(new Lab(), { ctl: this.ctl });
    cpSync(this.dir, copy.dir, { recursive: true });
    copy.file = join(copy.dir, (await readCatalog(copy.dir)).snapshots.at(-1).name);
    const backend = new MemoryBackend();
    for (const bucket of new BboltImage(bytesSource(new Uint8Array(readFileSync(copy.file)))).buckets())
      for (const { key, value } of bucket.pairs()) backend.put(latin1FromBytes(bucket.name), key, value);
    change(backend);
    backend.startCommit({ index: 5, term: 2 });
    backend.finishCommit();
    const chunks = [];
    for await (const chunk of (await exportImage(backend.snapshot())).chunks) chunks.push(chunk);
    writeFileSync(copy.file, concatBytes([...withDigest(chunks, newSha256())]));
    return copy;
  }
}

function labFor(prepare) {
  const lab = new Lab();
  before(async () => {
    await lab.start();
    await prepare(lab);
  });
  after(() => lab.cluster?.stop());
  return lab;
}

const newDir = () => `--data-dir=${join(tempFolder(), "new")}`;

describe("cli/process-backup-exact: auth", () => {
  let [revision, time, last] = [0, "", ""];
  const lab = labFor(async ({ db, cluster }) => {
    await db.auth.users.add("root", "secret");
    await db.auth.users.grantRole("root", "root");
    revision = (await db.put("a", "1")).revision;
    await lab.backUp(async () => {
      time = await lab.observedTime();
    });
    await db.auth.users.add("late", "secret");
    await db.leases.grant(DAY);
    await db.auth.enable();
    last = await lab.snapshot(await cluster.connect({ connectTimeoutMs: 5_000, user: "root", password: "secret" }));
  });

  it("restores no users or leases from after --time, and says that auth is disabled", async (t) => {
    const { db, err } = await lab.restored(t, `--time=${time}`);
    assert.deepEqual([await db.auth.users.list(), await db.leases.list()], [["root"], []]);
    assert.match(err, /Auth is disabled.*Warning: auth was enabled before the next snapshot/s);
  });

  it("tells the other members the time, because the revision would give them other users", async () => {
    const two = "--initial-cluster=default=http://localhost:2380,b=http://localhost:12380";
    assert.ok(
      (await lab.run(`--time=${time}`, two, newDir(), "--keep-revisions")).err.includes(
        `other member with --time ${time}`,
      ),
    );
  });

  it("refuses --time if only later users are known", async () => {
    const copy = await lab.withRows(() => {});
    for (const { name, timeMs } of (await readCatalog(copy.dir)).snapshots)
      if (timeMs <= Date.parse(time)) rmSync(join(copy.dir, name));
    const { code, err } = await copy.run(`--time=${time}`, newDir());
    assert.match(err, new RegExp(`users of that time are not known\n--revision ${revision} restores the same keys`));
    assert.equal(code, 4);
  });

  it("says that auth is enabled, and which of a revision's snapshots it took", async () => {
    const { out, err } = await lab.run(`--revision=${revision}`, newDir(), "--json");
    const { timeMs } = (await readCatalog(lab.dir)).snapshots.at(-1);
    assert.match(err, /Auth is enabled.*the last of \d+ snapshots with revision/s);
    assert.deepEqual([JSON.parse(out).authEnabled, JSON.parse(out).usersAsOf], [true, new Date(timeMs).toISOString()]);
    assert.match((await lab.ctl.run("snapshot", "restore", last, newDir())).err, /Auth is enabled/);
  });
});

describe("cli/process-backup-exact: size", () => {
  let first = 0;
  const lab = labFor(async ({ db }) => {
    await db.put("old", "1");
    await db.put("old", "2", { ttl: DAY });
    await db.put("deleted/early", "1");
    first = (await db.put("deleted/last", "1")).revision;
    await lab.backUp(async (saved) => {
      await db.delete("deleted/early");
      for (let round = 0; round < 5; round++) {
        for (let i = 0; i < 10; i++) await db.put(`big/${i % 3}`, `${round}`.repeat(200_000));
        await saved();
        await db.compact(await revisionOf(db), { physical: true });
        await db.maintenance.defragment(lab.cluster.clientUrls[0]);
      }
      await db.txn({ success: [op.put("new", "1"), op.delete("deleted/last")] });
    });
  });

  it("accepts writes under the source's quota, with the rows of a compaction", async (t) => {
    const { db, err } = await lab.restored(t, "--keep-revisions");
    const revision = await revisionOf(lab.db);
    await lab.db.compact(revision, { physical: true });
    const [own, source] = [await db.maintenance.hashKV(), await lab.db.maintenance.hashKV()];
    assert.deepEqual(await keysAt(db), await keysAt(lab.db));
    assert.equal((await db.put("next", "1")).revision, revision + 1);
    assert.deepEqual([own.hash, own.compactRevision], [source.hash, revision]);
    assert.deepEqual(await detachedKeys(db), []);
    assert.match(err, new RegExp(`revisions before ${revision} \\(9.4 MB\\) are compacted`));
  });

  it("keeps the history on request, in a cluster of its own", async (t) => {
    const { db } = await lab.restored(t, "--keep-history");
    assert.equal((await keysAt(db, first)).length, 3);
    const idWith = async (...flags) => JSON.parse((await lab.run(newDir(), "--json", ...flags)).out).clusterId;
    assert.notEqual(...(await Promise.all([idWith("--keep-revisions"), idWith("--keep-history")])));
  });

  it("compacts a snapshot that was at its quota, and explains its alarms", async () => {
    const copy = await lab.withRows((backend) => {
      for (const alarm of [AlarmType.NOSPACE, AlarmType.CORRUPT])
        backend.put("alarm", encodeAlarmMember({ memberID: 1n, alarm }), new Uint8Array());
    });
    const { err } = await copy.run(`--revision=${first}`, newDir(), "--keep-revisions");
    assert.match(err, /NOSPACE.*raise the quota.*CORRUPT.*may be wrong.*are compacted/s);
  });

  it("warns if the data takes more space than it did in etcd", { skip: ETCD.skip }, async (t) => {
    const etcd = await LabCluster.startFor(t, { mode: "spawned", size: 1, program: ETCD.program });
    const db = await etcd.connect({ connectTimeoutMs: 5_000 });
    for (let i = 0; i < 10; i++)
      await db.txn({ success: Array.from({ length: 100 }, (_, j) => op.put(`${i}/${j}`, "v".repeat(4_200))) });
    const file = join(etcd.root, "saved.db");
    await saveSnapshot(file, db.maintenance.snapshot());
    const { err } = await lab.ctl.run("snapshot", "restore", file, newDir());
    // With larger pages these values share them.
    assert.match(err, /Warning: etcd's format stores this data in about .* has 8.\d MB|The database has [4-6].\d MB/);
  });

  it("reports the revision of a snapshot whose last rows were compacted", async () => {
    const { file } = await lab.withRows((backend) =>
      backend.put("meta", META_SCHEDULED_COMPACT, encodeRevision({ main: 50, sub: 0 })),
    );
    assert.match((await lab.ctl.run("snapshot", "restore", file, newDir())).err, /: revision 50, .*The database has/s);
  });
});

describe("cli/process-backup-exact: leases", () => {
  const KEYS = 300;
  const leases = {};
  let good = 0;
  const lab = labFor(async ({ db }) => {
    const grant = async (name) => (leases[name] = (await db.leases.grant(DAY)).lease);
    await db.put("checkpointed", "1", { lease: await grant("checkpointed") });
    await lab.backUp(async (saved) => {
      await db.put("revoked", "1", { lease: await grant("revoked") });
      const lease = await grant("shared");
      for (let i = 0; i < KEYS; i += 100)
        await db.txn({ success: Array.from({ length: 100 }, (_, j) => op.put(`shared/${i + j}`, "1", { lease })) });
      await saved();
      await db.leases.revoke(leases.revoked);
    });
    // These end before the backup can ask for their TTLs.
    await db.put("unknown/a", "1", { lease: await grant("unknown") });
    good = (await db.put("later/a", "1", { lease: await grant("later") })).revision;
    for (const name of ["unknown", "later", "shared"]) await db.leases.revoke(leases[name]);
    await lab.backUp();
  });
  const putBack = (prefix, ...flags) => lab.run(`--revision=${good}`, `--prefix=${prefix}`, "--yes", ...flags);
  const leasesOf = async (prefix) => (await lab.db.range({ prefix })).entries.map(({ lease }) => lease);
  const hex = (lease) => lease.toString(16).padStart(16, "0");

  it("does not bring back a revoked lease, or an outdated remaining TTL", async (t) => {
    const ID = leases.checkpointed;
    const row = encodeLease({ ID, TTL: DAY, RemainingTTL: 600 });
    const copy = await lab.withRows((backend) => backend.put("lease", leaseKey(ID), row));
    const { db } = await copy.restored(t, `--revision=${good}`);
    const [revoked, checkpointed] = [await db.leases.get(leases.revoked), await db.leases.get(ID)];
    assert.deepEqual([revoked, checkpointed.ttl > 600], [undefined, true]);
  });

  it("names the leases whose TTL it lacks", async () => {
    const warning = new RegExp(`lacks the TTL of .*${hex(leases.unknown)}.* after 60 s`);
    assert.match((await lab.run(`--revision=${good}`, newDir())).err, warning);
    assert.match((await putBack("unknown/", "--dry-run")).err, warning);
    assert.equal((await putBack("unknown/", "--unknown-ttl=1h")).code, 0);
    assert.equal((await lab.db.leases.get((await leasesOf("unknown/"))[0])).grantedTtl, 3_600);
  });

  it("takes a missing TTL from the next snapshot", async (t) => {
    await lab.snapshot();
    const ID = leases.later;
    const row = encodeLease({ ID, TTL: DAY, RemainingTTL: 0 });
    const copy = await lab.withRows((backend) => backend.put("lease", leaseKey(ID), row));
    for (const { name } of (await readCatalog(copy.dir)).snapshots.slice(1, -1)) rmSync(join(copy.dir, name));
    const { db, err } = await copy.restored(t, `--revision=${good}`, "--unknown-ttl=1h");
    assert.equal((await db.leases.get(ID)).grantedTtl, DAY);
    assert.equal((await db.leases.get(leases.unknown)).grantedTtl, 3_600);
    assert.match(err, /lacks the TTL of 1 lease /);
  });

  it("keeps the keys of a lease on one lease, also in a second run", async () => {
    assert.equal((await putBack("shared/")).code, 0);
    const [lease] = await leasesOf("shared/");
    assert.deepEqual(await leasesOf("shared/"), new Array(KEYS).fill(lease));
    await lab.db.delete({ prefix: "shared/2" });
    assert.match((await putBack("shared/")).err, /Keeping the lease of 189 unchanged keys/);
    assert.deepEqual(await leasesOf("shared/"), new Array(KEYS).fill(lease));
  });

  it("does not take a new owner's lease for its own replacement", async () => {
    await lab.db.delete({ prefix: "shared/" });
    const { lease } = await lab.db.leases.grant(DAY);
    await lab.db.put("shared/0", "1", { lease });
    assert.equal((await putBack("shared/")).code, 0);
    assert.deepEqual((await lab.db.leases.get(lease, { keys: true })).keys, ["shared/0"]);
  });

  it("renews a replacement while it has keys to come, and notices its end", async () => {
    let nowMs = 0;
    const replacements = new RestoredLeases(lab.db, { now: () => nowMs });
    const saved = { key: Buffer.from("renewed"), value: Buffer.of(), lease: { id: leases.revoked, ttl: DAY } };
    const choose = () => replacements.attach([saved], async ([{ lease }]) => lease);
    for (let i = 0; i < 4; i++) replacements.expect(saved.lease);
    assert.deepEqual(await replacements.plan(), { count: 1, unknownTtls: [] });
    const first = await choose();
    await lab.db.leases.revoke(first);
    assert.equal(await choose(), first);
    nowMs = DAY * 500;
    await replacements.attach([], async () => {});
    assert.equal(replacements.lost, 1);
    const second = await choose();
    await lab.db.leases.revoke(second);
    await replacements.attach([saved], ([{ lease }]) => lab.db.put(saved.key, "", { lease }));
    assert.deepEqual([new Set([first, second, ...(await leasesOf("renewed"))]).size, replacements.lost], [3, 2]);
  });

  it("works without a temporary directory, and leaves no files", async (t) => {
    const [home, work] = [process.cwd(), tempFolder()];
    process.chdir(work);
    t.after(() => process.chdir(home));
    const ctl = lab.ctl.with({ TMPDIR: join(work, "missing") });
    const member = join(tempFolder(), "member");
    const results = [
      await ctl.run("backup", "restore", lab.dir, `--revision=${good}`, "--prefix=later/", "--yes"),
      await ctl.run("backup", "restore", lab.dir, `--data-dir=${member}`),
      await ctl.run("snapshot", "status", join(member, "member/snap/db")),
      await ctl.pipe('{"key":"loaded","value":"1"}\n', "load"),
    ];
    assert.deepEqual(
      results.map(({ code, err }) => code && err),
      [0, 0, 0, 0],
    );
    assert.deepEqual(readdirSync(work), []);
  });
});

/**
 * By default only a clean stop leaves `member/snap/db`. After a crash the data is in the backend and the WAL: our tools
 * get all of it, and etcd gets all of it or does not start.
 */
import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import {
  ETCD_RELEASES,
  initialCluster,
  LabMember,
  newPlace,
  put,
  runQuorate,
  stateOf,
  writeSome,
} from "@quorate/harness";
import { AuthService, KVService, LeaseService, newAuthUserAddRequest, newLeaseGrantRequest } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { skipWithoutEtcd, tempFolder } from "@quorate/testkit";

/** So that only the WAL has the newest writes. */
const NO_COMMITS = "--backend-batch-interval=1h";
const WITH_SNAPSHOT = "--snapshot-count=10";

function succeeds(...argv) {
  const result = runQuorate(...argv);
  assert.equal(result.status, 0, result.stderr);
  return result;
}

function copyIn(place) {
  return join(place.dataDir, "member/snap/db");
}

function exported(place) {
  const to = { ...place, dataDir: `${place.dataDir}.exported` };
  return { to, stdout: succeeds("export", `--data-dir=${place.dataDir}`, `--to=${to.dataDir}`).stdout };
}

async function start(t, place, flags = [], program = undefined) {
  const member = new LabMember(place, "spawned", program);
  t.after(() => member.dispose());
  await member.start([initialCluster([place]), ...flags]);
  return member;
}

async function serve(t, place, flags = [], program = undefined) {
  const member = await start(t, place, flags, program);
  await member.ready();
  await member.loggedReady();
  return member;
}

/** A running member with data that its backend lacks. */
async function written(t, flags = [], place = undefined) {
  const member = await serve(t, place ?? (await newPlace(tempFolder(), "one")), [NO_COMMITS, ...flags]);
  const { client } = member;
  // Not `writeSome`, whose compaction waits for a commit.
  const { ID: lease } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL: 6_000 }));
  for (let i = 0; i < 25; i++) await client.ok(KVService.put, put(`/k/${i % 20}`, `${lease}`, { lease }));
  await client.ok(AuthService.userAdd, newAuthUserAddRequest({ name: `user${lease}`, password: "p" }));
  await client.ok(KVService.put, put("/last", "only in the WAL"));
  return { member, place: member.place, state: await stateOf(client) };
}

async function crashed(t, flags = [], place = undefined) {
  const running = await written(t, flags, place);
  await running.member.kill();
  return running;
}

/** A stopped member whose WAL begins with a raft snapshot. */
async function snapshotted(t, flags = []) {
  const member = await serve(t, await newPlace(tempFolder(), "one"), [WITH_SNAPSHOT, ...flags]);
  await writeSome(member.client, 0);
  await member.logged("saved snapshot to disk");
  await member.stop();
  return member.place;
}

/** A restore makes a new cluster, so only the members differ. Returns what the command said. */
async function assertRestores(t, { place, state }) {
  const to = await newPlace(tempFolder(), "one");
  const cluster = ["--name=one", initialCluster([to]), `--initial-advertise-peer-urls=http://127.0.0.1:${to.peerPort}`];
  const from = [copyIn(place), "--skip-hash-check", "--keep-revisions"];
  const { stderr } = succeeds("snapshot", "restore", ...from, `--data-dir=${to.dataDir}`, ...cluster);
  const { client } = await serve(t, to);
  assert.deepEqual({ ...(await stateOf(client)), members: [] }, { ...state, members: [] });
  const status = succeeds("snapshot", "status", copyIn(place), "--write-out=json");
  assert.equal(JSON.parse(status.stdout).revision, state.revision);
  return stderr;
}

describe("server/the copy for etcd is written at a clean stop", () => {
  it("is gone before a write is acknowledged, and back after the stop", async (t) => {
    const first = await written(t);
    const { place } = first;
    assert.equal(existsSync(copyIn(place)), false);
    await first.member.stop();
    assert.ok(readFileSync(copyIn(place)).includes("only in the WAL"));
    const member = await serve(t, place);
    await member.client.ok(KVService.put, put("/next", "of the second run"));
    assert.equal(existsSync(copyIn(place)), false);
    await member.stop();
    assert.ok(readFileSync(copyIn(place)).includes("of the second run"));
  });

  it("removes the outdated copy that --etcd-copy=continuous leaves in a crash", async (t) => {
    const { member, place } = await written(t);
    await member.stop();
    const second = await crashed(t, ["--etcd-copy=continuous"], place);
    assert.ok(existsSync(copyIn(place)));
    await assertRestores(t, second);
    const { client } = await serve(t, place);
    assert.deepEqual(await stateOf(client), second.state);
    assert.equal(existsSync(copyIn(place)), false);
  });

  it("keeps etcd's file through a failed start, and not beyond a successful one", {
    skip: skipWithoutEtcd(),
  }, async (t) => {
    const place = await newPlace(tempFolder(), "one");
    const etcd = await serve(t, place, [WITH_SNAPSHOT], ETCD_RELEASES[0].program);
    await writeSome(etcd.client, 0);
    const state = await stateOf(etcd.client);
    await etcd.stop();
    const original = readFileSync(copyIn(place));

    const taken = createServer();
    await new Promise((done) => taken.listen(place.clientPort, "127.0.0.1", done));
    const failed = await (await start(t, place)).ended();
    await new Promise((done) => taken.close(done));
    assert.notEqual(failed.code, 0);
    assert.ok(original.equals(readFileSync(copyIn(place))));

    const member = await serve(t, place);
    assert.equal(existsSync(copyIn(place)), false);
    await member.kill();
    assert.deepEqual(await stateOf((await serve(t, place)).client), state);
  });
});

describe("server/a crashed member's directory", () => {
  it("is restored completely", async (t) => {
    await assertRestores(t, await crashed(t));
  });

  it("is restored completely after a raft snapshot", async (t) => {
    await assertRestores(t, await crashed(t, [], await snapshotted(t)));
  });

  it("is restored completely while the member still runs", async (t) => {
    assert.match(await assertRestores(t, await written(t)), /is running: stop it, or use `quorate snapshot save`/);
  });

  it("is restored, as its refusal advises, if the backend is ahead of the WAL", async (t) => {
    const { place } = await crashed(t);
    const [wal, oldWal] = [join(place.dataDir, "member/wal"), join(tempFolder(), "wal")];
    cpSync(wal, oldWal, { recursive: true });
    const later = await written(t, [], place);
    await later.member.stop();
    for (const path of [wal, copyIn(place)]) rmSync(path, { recursive: true });
    cpSync(oldWal, wal, { recursive: true });
    const forced = await start(t, place, ["--force-new-cluster"]);
    assert.notEqual((await forced.ended()).code, 0);
    await assertRestores(t, later);
    await forced.logged(`quorate snapshot restore ${copyIn(place)} --skip-hash-check`);
  });

  it("is exported if the backend has never been committed", async (t) => {
    const { place, state } = await crashed(t);
    const { to, stdout } = exported(place);
    assert.match(stdout, /member +\w+, one, one of 1\n/);
    assert.deepEqual(await stateOf((await serve(t, to)).client), state);
  });

  it("is not restored from a file of etcd's that is behind the backend", { skip: skipWithoutEtcd() }, async (t) => {
    const place = await newPlace(tempFolder(), "one");
    const etcd = await serve(t, place, [], ETCD_RELEASES[0].program);
    await etcd.stop();
    const early = `${place.dataDir}.db`;
    cpSync(copyIn(place), early);
    const { member, state } = await written(t, [], place);
    await member.stop();
    // As if etcd had begun to apply the WAL, and was killed. Its import is forgotten with the backend's note.
    cpSync(early, copyIn(place));
    rmSync(join(dirname(findBackend(dataDir(place.dataDir))), "imported-txid"));
    await assertRestores(t, { place, state });
  });

  for (const { minor, claim, program, skip } of ETCD_RELEASES) {
    const version = `--advertise-version=${claim}`;

    it(`is replayed by etcd ${minor} if the WAL is complete, and so is its export`, { skip }, async (t) => {
      const { place, state } = await crashed(t, [version]);
      for (const one of [exported(place).to, place]) {
        const etcd = await serve(t, one, [], program);
        assert.deepEqual(await stateOf(etcd.client), state);
        await etcd.kill();
      }
      assert.deepEqual(await stateOf((await serve(t, place, [version])).client), state);
    });

    it(`is refused by etcd ${minor} after a raft snapshot, until an export or a clean stop`, { skip }, async (t) => {
      const data = await crashed(t, [version], await snapshotted(t, [version]));
      const { place, state } = data;
      // The first attempt leaves an empty database behind.
      for (let attempt = 0; attempt < 2; attempt++) await assertRefuses(t, place, program);
      await assertRestores(t, data);
      const { to } = exported(place);
      await (await serve(t, place, [version])).stop();
      for (const one of [to, place]) {
        const etcd = await serve(t, one, [], program);
        assert.deepEqual(await stateOf(etcd.client), state);
        await etcd.stop();
      }
    });
  }
});

async function assertRefuses(t, place, program) {
  const etcd = await start(t, place, [], program);
  const status = await etcd.wait("etcd exits or serves", async () => etcd.exitStatus ?? (await etcd.status()));
  assert.equal(typeof status, "number", "etcd serves");
  assert.match(etcd.process.output(), /failed to find database snapshot file/);
  await etcd.ended();
}

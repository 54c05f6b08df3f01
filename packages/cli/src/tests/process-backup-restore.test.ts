/** `quorate backup restore` as a process, with backups of a member of Quorate and of etcd. */
import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { planRestore, startBackup } from "@quorate/backup";
import { readCatalog } from "@quorate/backup/testing";
import { Prng } from "@quorate/base";
import { type Client, op } from "@quorate/client";
import {
  detachedKeys,
  ETCD_RELEASES,
  keysAt,
  LabCluster,
  RandomWrites,
  restoreFlags,
  suiteCluster,
} from "@quorate/harness";
import { LeaseService } from "@quorate/proto";
import { drawSeed, freePort, listenOnLoopback, tempFolder } from "@quorate/testkit";
import { Ctl, skipWithoutTerminal } from "../testing/node-ctl.ts";

const KEEP = "--keep-revisions";
const seed = drawSeed();
const [ETCD] = ETCD_RELEASES;
const LIMITS = ["--max-txn-ops=50", "--max-request-bytes=200000", "--bcrypt-cost=4"];
const HOSTILE = "ask/\x1b[2J";
const MANY = 300;

const revisionOf = async (db) => (await db.range({ key: "none" })).revision;
const jsonLines = ({ out }) => out.trimEnd().split("\n").map(JSON.parse);

async function valuesOf(db, prefix) {
  const { entries } = await db.range({ prefix });
  return Object.fromEntries(entries.map((entry) => [entry.key, entry.text()]));
}

/** Relays to a member, and holds back the first request that has `text`. `held` gives a function to send it. */
async function startHoldingRelay(t, target, text) {
  const { promise: held, resolve: onHeld } = Promise.withResolvers();
  let hasHeld = false;
  const server = createServer((near) => {
    const far = connect(target, "127.0.0.1");
    for (const socket of [near, far]) socket.on("error", () => {}).on("close", () => [near.destroy(), far.destroy()]);
    far.pipe(near);
    near.on("data", (chunk) => {
      if (hasHeld || !chunk.includes(text)) return void far.write(chunk);
      hasHeld = true;
      near.pause();
      onHeld(() => far.write(chunk, () => near.resume()));
    });
  });
  const port = await freePort();
  await listenOnLoopback(server, port);
  t.after(() => server.close());
  return { url: `http://127.0.0.1:${port}`, held };
}

for (const source of ["Quorate", "etcd"]) {
  const isEtcd = source === "etcd";
  /** For what does not depend on the source. */
  const once = (name, test) => void (isEtcd || it(name, test));

  describe(`cli/process-backup-restore, from ${source}, seed=${seed}`, { skip: isEtcd && ETCD.skip }, () => {
    const dir = join(tempFolder(), "backup");
    const program = isEtcd ? ETCD.program : undefined;
    const cluster = suiteCluster({ mode: isEtcd ? "spawned" : "inside", size: 1, flags: LIMITS, program });
    let db: Client;
    let ctl: Ctl;
    /** Revisions: of the snapshot, before the last changes, and the newest. */
    let [first, good, last] = [0, 0, 0];
    let [endedLease, liveLease] = [0n, 0n];
    let goodTime = "";

    before(async () => {
      db = await cluster.connect({ connectTimeoutMs: 5_000 });
      ctl = new Ctl({ ETCDCTL_ENDPOINTS: cluster.clientUrls.join(), ETCDCTL_COMMAND_TIMEOUT: "60s" });
      const writes = new RandomWrites(db, new Prng(seed));
      for (let i = 0; i < 60; i++) await writes.write();
      await db.put("app/old", "in the snapshot", { ttl: 3_000 });
      await db.auth.users.add("root", "secret");
      await db.auth.users.add("late", "secret");
      first = await revisionOf(db);
      const backup = await startBackup({ client: db, dir });
      await backup.saved(first);
      for (let i = 0; i < 60; i++) await writes.write();
      [endedLease, liveLease] = [(await db.leases.grant(1_000)).lease, (await db.leases.grant(2_000)).lease];
      await db.put("app/ended", "1", { lease: endedLease });
      await db.put("app/live", "1", { lease: liveLease });
      for (const key of ["app/changed", "app/same", "ask/a", "ask/b", HOSTILE]) await db.put(key, "good");
      for (let i = 0; i < MANY; i += 50)
        await db.txn({ success: Array.from({ length: 50 }, (_, j) => op.put(`many/${i + j}`, "v".repeat(i * 12))) });
      good = (await db.put("many/large", "v".repeat(190_000))).revision;
      await backup.saved(good);
      goodTime = new Date().toISOString();
      await cluster.wait("the backup covers that time", async () => {
        const { toMs } = (await readCatalog(dir)).ranges.at(-1);
        return toMs > Date.parse(goodTime) || undefined;
      });
      await db.leases.revoke(endedLease);
      for (const keys of ["app/live", "app/old", { prefix: "ask/" }, { prefix: "many/" }]) await db.delete(keys);
      await db.put("app/changed", "bad");
      last = (await db.put("app/new", "1")).revision;
      await backup.saved(last);
      await backup.stop();
    });

    const restore = (...flags) => ctl.run("backup", "restore", dir, ...flags);
    const prefixWords = (prefix) => ["backup", "restore", dir, `--revision=${good}`, `--prefix=${prefix}`];

    /** Restores a member for each list of flags, and starts them. */
    async function restored(t, ...flagsOfMembers) {
      const target = await LabCluster.placeFor(t, { mode: "inside", size: flagsOfMembers.length });
      for (const [i, member] of target.members.entries()) {
        const { code, err } = await restore(...restoreFlags(member, target.members), ...flagsOfMembers[i]);
        assert.equal(code, 0, err);
      }
      await target.bootAll();
      return { target, client: await target.connect({ connectTimeoutMs: 5_000 }) };
    }

    it("restores keys, revisions, history and leases as they were", async (t) => {
      const { target, client } = await restored(t, [`--revision=${good}`, KEEP], [`--time=${goodTime}`, KEEP]);
      assert.equal(await revisionOf(client), good);
      for (const at of [good, first + 10]) assert.deepEqual(await keysAt(client, at), await keysAt(db, at));
      const { hash } = await db.maintenance.hashKV({ revision: good });
      for (const endpoint of target.clientUrls)
        assert.equal((await client.maintenance.hashKV({ endpoint })).hash, hash);
      assert.deepEqual(await detachedKeys(client), []);
      assert.equal((await client.leases.get(endedLease)).grantedTtl, 1_000);
      assert.deepEqual(await client.auth.users.list(), ["late", "root"]);
      await client.leases.revoke(liveLease);
      assert.equal(await client.get("app/live"), undefined);
    });

    once("restores the newest revision by default, and can raise it", async (t) => {
      const { client } = await restored(t, ["--bump-revision=1000", "--mark-compacted"]);
      assert.deepEqual(await keysAt(client), await keysAt(db, last));
      await assert.rejects(keysAt(client, last), { code: "Compacted" });
      assert.equal((await client.put("next", "")).revision, last + 1_001);
    });

    once("gives members another cluster id if their revisions differ", async () => {
      const idAt = async (revision) =>
        JSON.parse((await restore(`--revision=${revision}`, `--data-dir=${tempFolder()}`, "--json", KEEP)).out)
          .clusterId;
      assert.notEqual(await idAt(first), await idAt(first + 1));
    });

    once("names a damaged or missing file, and changes nothing", async () => {
      const { snapshot, segments } = planRestore(await readCatalog(dir), good);
      const flip = (file) => {
        const bytes = readFileSync(file);
        bytes[bytes.length >>> 1] ^= 1;
        writeFileSync(file, bytes);
      };
      for (const [damage, name, expected = name] of [
        [flip, snapshot.name],
        [flip, segments[0].name],
        [rmSync, snapshot.name, "snapshot"],
      ]) {
        const copy = tempFolder();
        cpSync(dir, copy, { recursive: true });
        damage(join(copy, name));
        for (const flags of [[`--data-dir=${copy}/new/m1`], ["--prefix=app/", "--yes"]]) {
          const { code, err } = await ctl.run("backup", "restore", copy, `--revision=${last}`, ...flags);
          assert.deepEqual([code, err.includes(expected)], [4, true], err);
        }
        assert.equal(existsSync(`${copy}/new`), false);
      }
      assert.equal(await revisionOf(db), last);
    });

    once("refuses flags that do not go together", async () => {
      const two = "--initial-cluster=default=http://localhost:2380,b=http://localhost:12380";
      for (const [flags, expected] of [
        [["--revision=5", `--time=${goodTime}`], /only one of --revision and --time/],
        [["--dry-run"], /--dry-run needs --prefix/],
        [[`--endpoints=${cluster.clientUrls}`], /--endpoints needs --prefix/],
        [["--prefix=a", "--data-dir=d"], /--data-dir does not go with --prefix/],
        [["--bump-revision=5"], /--mark-compacted required/],
        [["--time=10m ago", two], /relative --time is ambiguous/],
      ]) {
        const { code, err } = await restore(...flags);
        assert.match(err, expected);
        assert.equal(code, 2);
      }
      const zoned = await ctl.with({ TZ: "Europe/Berlin" }).run("backup", "restore", dir, "--time=2026-10-25 02:30");
      assert.match(zoned.err, /repeated that hour: write .*\+02:00 or .*\+01:00/);
    });

    it("previews a prefix, and writes nothing without consent", async () => {
      assert.deepEqual(jsonLines(await ctl.run(...prefixWords("app/"), "--dry-run", "--json")), [
        { action: "change", key: "app/changed" },
        { action: "create", key: "app/ended" },
        { action: "create", key: "app/live" },
        { action: "keep", key: "app/new" },
        { action: "create", key: "app/old" },
        { revision: good, create: 3, change: 1, delete: 0, keep: 1, unchanged: 1 },
      ]);
      const { code, err } = await ctl.run(...prefixWords("app/"));
      assert.match(err, /Keeping 1 key that the backup does not have.*add --yes/s);
      assert.equal(code, 2);
      assert.match((await restore("--prefix=many/")).err, new RegExp(`--revision ${last - 3} is before it`));
      assert.equal(await revisionOf(db), last);
    });

    it("puts a prefix back with leases, and deletes newer keys only on request", async () => {
      const expected = { "app/ended": "1", "app/live": "1", "app/old": "in the snapshot", "app/same": "good" };
      assert.equal((await ctl.run(...prefixWords("app/"), "--yes", "--only-missing")).code, 0);
      assert.deepEqual(await valuesOf(db, "app/"), { ...expected, "app/changed": "bad", "app/new": "1" });
      assert.equal((await db.get("app/live")).lease, liveLease);
      const { lease } = await db.get("app/ended");
      assert.notEqual(lease, endedLease);
      assert.equal((await db.leases.get(lease)).grantedTtl, 1_000);
      assert.match((await ctl.run(...prefixWords("app/"), "--yes", "--delete-new")).out, /Wrote 2 of 2 keys/);
      assert.deepEqual(await valuesOf(db, "app/"), { ...expected, "app/changed": "good" });
    });

    it("changes nothing if one of its keys changes before the first write", {
      skip: skipWithoutTerminal(),
    }, async () => {
      const afterPreview = async (change, ...flags) => {
        const running = ctl.onTerminal(...prefixWords("app/"), ...flags);
        await running.shows(/Write \d keys?\?/);
        const { revision } = await change();
        const { code, out } = await running.answer(/\[y\/N\]/, "y\r");
        return { code, out, writes: (await revisionOf(db)) - revision };
      };
      await db.delete("app/old");
      await db.put("app/changed", "bad");
      for (const [change, ...flags] of [
        [() => db.put("app/changed", "worse")],
        [() => db.delete("app/same")],
        [() => db.put("app/new", "1"), "--delete-new"],
      ]) {
        const { code, out, writes } = await afterPreview(change, ...flags);
        assert.deepEqual([code, writes], [1, 0], out);
        assert.match(out, /Nothing was changed\. Stop the programs that write.*--skip-changed/s);
      }
      // Keys that the restore leaves alone may change.
      assert.equal((await afterPreview(() => db.put("app/changed", "bad"), "--only-missing")).code, 0);
      assert.equal((await afterPreview(() => db.put("app/new", "2"))).code, 0);
    });

    once("stops at a key that changes after the first write", async (t) => {
      for (const [key, expected] of [
        ["many/99", /"many\/99" has changed.*Wrote [12]\d\d of 301 keys/s],
        ["many/0", /"many\/0" has changed.*Wrote 301 of 301 keys/s],
      ]) {
        const relay = await startHoldingRelay(t, cluster.members[0].place.clientPort, "many/50");
        const running = ctl.with({ ETCDCTL_ENDPOINTS: relay.url }).run(...prefixWords("many/"), "--yes");
        const release = await relay.held;
        await db.put(key, "newer");
        release();
        const { code, err } = await running;
        await db.delete({ prefix: "many/" });
        assert.match(err, expected);
        assert.equal(code, 4);
      }
    });

    once("does not join a lease of another history that has the same ID", async (t) => {
      const target = await LabCluster.startFor(t, { mode: "inside", size: 1 });
      const other = await target.connect({ connectTimeoutMs: 5_000 });
      await other.call(LeaseService.leaseGrant, { ID: liveLease, TTL: 2_000 });
      const ETCDCTL_ENDPOINTS = target.clientUrls.join();
      assert.equal((await ctl.with({ ETCDCTL_ENDPOINTS }).run(...prefixWords("app/"), "--yes")).code, 0);
      assert.notEqual((await other.get("app/live")).lease, liveLease);
    });

    it("asks on a terminal, and on request skips a key that changed after the preview", {
      skip: skipWithoutTerminal(),
    }, async () => {
      assert.equal((await ctl.onTerminal(...prefixWords("ask/")).answer(/\[y\/N\]/, "n\r")).code, 1);
      assert.deepEqual(await valuesOf(db, "ask/"), {});
      const running = ctl.onTerminal(...prefixWords("ask/"), "--skip-changed");
      await running.shows(/Write 3 keys\?/);
      await db.put("ask/b", "newer");
      const { code, out } = await running.answer(/\[y\/N\]/, "y\r");
      assert.match(out, /create\task\/\\u001b\[2J.*skip\task\/b\tchanged after the preview.*Wrote 2 of 3 keys/s);
      assert.equal(code, 1);
      assert.deepEqual(await valuesOf(db, "ask/"), { "ask/a": "good", "ask/b": "newer", [HOSTILE]: "good" });
    });

    it("puts back long keys and binary data", async () => {
      const contentAt = async (revision) =>
        (await db.range({ prefix: "g", revision })).entries.map((one) => [one.keyBytes, one.value, Boolean(one.lease)]);
      assert.equal((await restore(`--revision=${first + 5}`, "--prefix=g", "--delete-new", "--yes")).code, 0);
      assert.deepEqual(await contentAt(undefined), await contentAt(first + 5));
    });

    it("stays within the limits of transactions, and continues where permissions stopped it", async () => {
      const { users, roles } = db.auth;
      await roles.add("some");
      await roles.grant("some", "read", { prefix: "many/" });
      await roles.grant("some", "write", { from: "many/", to: "many/5" });
      await users.grantRole("late", "some");
      await users.grantRole("root", "root");
      await db.auth.enable();
      const root = await cluster.connect({ connectTimeoutMs: 5_000, user: "root", password: "secret" });
      const denied = await ctl.run(...prefixWords("many/"), "--yes", "--user=late:secret");
      const written = await root.count({ prefix: "many/" });
      assert.ok(written > 0);
      assert.match(denied.err, new RegExp(`permission denied.*Wrote ${written} of ${MANY + 1} keys`, "s"));
      const { code, err } = await ctl.run(...prefixWords("many/"), "--yes", "--user=root:secret");
      assert.match(err, new RegExp(`${MANY + 1 - written} to create, 0 to change, 0 to delete, ${written} unchanged`));
      assert.equal(code, 0);
      const valuesAt = async (revision) =>
        (await root.range({ prefix: "many/", revision })).entries.map((e) => e.text());
      assert.deepEqual(await valuesAt(undefined), await valuesAt(good));
    });
  });
}

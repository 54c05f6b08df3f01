/** `dump` and `load` as processes: which leases the loaded keys get, and a dump that ends early. */
import assert from "node:assert/strict";
import { before, describe, it } from "node:test";
import { type Client, op } from "@quorate/client";
import { LabCluster, suiteCluster, urlOf } from "@quorate/harness";
import { LeaseService } from "@quorate/proto";
import { SlowLink } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const LAB = { mode: "inside", size: 1, flags: ["--heartbeat-interval=20", "--election-timeout=200"] };
const PATIENT = { timeoutMs: 60_000, connectTimeoutMs: 60_000 };
const TTL = 600;

const ctlOf = (cluster) => new Ctl({ ETCDCTL_ENDPOINTS: cluster.clientUrls.join(), ETCDCTL_COMMAND_TIMEOUT: "60s" });
const leasesOf = async (db, prefix) => (await db.range({ prefix })).entries.map(({ lease }) => lease);

async function succeeded(running) {
  const ended = await running;
  assert.equal(ended.code, 0, ended.err);
  return ended;
}

describe("cli/process-ctl-load", () => {
  const cluster = suiteCluster(LAB);
  let db: Client;
  let ctl: Ctl;
  const grant = async () => (await db.leases.grant(TTL)).lease;
  const ttlOf = async (key) => (await db.leases.get((await db.get(key)).lease)).grantedTtl;
  const output = async (...words) => (await succeeded(ctl.run(...words))).out;
  const load = (text, ...flags) => succeeded(ctl.pipe(text, "load", ...flags));

  before(async () => {
    db = await cluster.connect(PATIENT);
    ctl = ctlOf(cluster);
  });

  for (const [name, words] of [
    ["dump", ["dump"]],
    ["get --json", ["get", "--json", "--prefix"]],
  ]) {
    it(`undoes a deletion with ${name}, and leaves healthy keys with their owners`, async () => {
      const [live, ended, successor] = [await grant(), await grant(), await grant()];
      const keys = { deleted: live, edited: live, healthy: live, orphan: ended, restarted: ended };
      for (const [key, lease] of Object.entries(keys)) await db.put(`${name}/${key}`, "good", { lease });
      const { revision } = await db.put(`${name}/edited`, "bad", { lease: live });
      await db.delete(`${name}/deleted`);
      await db.leases.revoke(ended);
      await db.put(`${name}/restarted`, "good", { lease: successor });
      const healthy = await db.get(`${name}/healthy`);
      const { err } = await load(await output(...words, `${name}/`, `--rev=${revision - 1}`), "--unknown-ttl=1h");
      const leases = await leasesOf(db, `${name}/`);
      assert.deepEqual(leases.toSpliced(3, 1), [live, live, live, successor]);
      assert.deepEqual(await db.get(`${name}/healthy`), healthy);
      assert.equal((await db.get(`${name}/edited`)).text(), "good");
      assert.equal(await ttlOf(`${name}/orphan`), 3_600);
      assert.match(err, /lacks the TTL of 1 lease/);
    });

    it(`gives a key of ${name} a new lease under another name, or in another history`, async (t) => {
      const lease = await grant();
      await db.put(`from ${name}/a`, "", { lease });
      const text = await output(...words, `from ${name}/`);
      await load(text, "--add-prefix=added ");
      await load(text.replace("from", "edited"));
      for (const key of [`added from ${name}/a`, `edited ${name}/a`]) {
        assert.notEqual((await db.get(key)).lease, lease);
        assert.equal(await ttlOf(key), TTL);
      }
      const target = await LabCluster.startFor(t, LAB);
      const other = await target.connect(PATIENT);
      await other.call(LeaseService.leaseGrant, { ID: lease, TTL });
      await succeeded(ctlOf(target).pipe(text, "load"));
      assert.ok(![lease, undefined].includes((await other.get(`from ${name}/a`)).lease));
    });
  }

  it("neither splits nor merges leases, also in a second run", async () => {
    const leases = [await grant(), await grant(), await grant()];
    for (let i = 0; i < 300; i += 100) {
      const success = Array.from({ length: 100 }, (_, j) =>
        op.put(`g/${1000 + i + j}`, "", { lease: leases[(i + j) % 3] }),
      );
      await db.txn({ success });
    }
    const text = await output("dump", "g/", "--strip-prefix");
    await load(text, "--add-prefix=h/");
    const loaded = await leasesOf(db, "h/");
    assert.deepEqual([new Set(loaded).size, loaded], [3, loaded.map((_, i) => loaded[i % 3])]);
    await db.delete({ prefix: "h/12" });
    await load(text, "--add-prefix=h/");
    assert.deepEqual(await leasesOf(db, "h/"), loaded);
  });

  it("keeps the owner's lease for a line of an old dump, and restarts the TTL of a line that it has loaded", async () => {
    const lease = await grant();
    await db.put("old/a", "1", { lease });
    const text = `{"key":"old/a","value":"1","ttl":${TTL - 1}}\n{"key":"old/b","value":"1","ttl":500}\n`;
    await load(text);
    const first = await leasesOf(db, "old/");
    await load(text);
    const second = await leasesOf(db, "old/");
    assert.deepEqual([first[0], second[0], first[1] === second[1], await ttlOf("old/b")], [lease, lease, false, 500]);
  });

  describe("after a source that ends early", () => {
    const VALUE = "x".repeat(20_000);
    before(async () => {
      for (let i = 0; i < 200; i += 50)
        await db.txn({ success: Array.from({ length: 50 }, (_, j) => op.put(`s/${1000 + i + j}`, VALUE)) });
    });

    for (const [name, words, end, cause] of [
      ["dump fails", ["dump", "s/"], ({ link }) => link.close(), /line 54: the dump is incomplete/],
      ["get fails", ["get", "s/", "--prefix", "--json"], ({ link }) => link.close(), /line 54: the dump is incomplete/],
      ["dump is killed", ["dump", "s/"], ({ source }) => source.stop("SIGKILL"), /line 53: it is not valid JSON/],
    ])
      it(`changes nothing if ${name}`, async (t) => {
        // The first response has 100 keys, of which 53 are printed at once. The second response never arrives.
        const link = new SlowLink({ loses: () => link.carriedBytes > 2_500_000 }, t);
        const ETCDCTL_ENDPOINTS = urlOf(await link.open(cluster.members[0].place.clientPort));
        const source = ctl.with({ ETCDCTL_ENDPOINTS, ETCDCTL_COMMAND_TIMEOUT: "5s" }).start(...words);
        await source.shows(/"s\/1052","value":"x+"/);
        await end({ link, source });
        const { code, err } = await ctl.pipe((await source.ended).out, "load", `--add-prefix=${name}/`);
        assert.deepEqual([code, await db.count({ prefix: `${name}/` })], [2, 0]);
        assert.match(err, cause);
      });

    it("fails if the dump could not even start", async () => {
      for (const revision of ["1000000", ""]) {
        const { out } = await ctl.run("dump", `--rev=${revision}`);
        assert.match((await ctl.pipe(out, "load")).err, /line 1: the dump is incomplete.*Nothing was changed/s);
      }
    });
  });

  it("works for a user who may only write some of the keys", async (t) => {
    const secured = await LabCluster.startFor(t, { ...LAB, flags: [...LAB.flags, "--bcrypt-cost=4"] });
    const { auth } = await secured.connect(PATIENT);
    for (const name of ["root", "ann"]) {
      await auth.users.add(name, "secret");
      await auth.roles.add(name);
      await auth.users.grantRole(name, name);
    }
    await auth.roles.grant("ann", "readwrite", { prefix: "both/" });
    await auth.roles.grant("ann", "write", { prefix: "blind/" });
    await auth.enable();
    const root = await secured.connect({ ...PATIENT, user: "root", password: "secret" });
    const { lease } = await root.leases.grant(TTL);
    await root.put("both/a", "", { lease });
    const ann = ctlOf(secured).with({ ETCDCTL_USER: "ann:secret" });
    const { out } = await succeeded(ann.run("dump", "both/"));
    assert.doesNotMatch(JSON.parse(out).origin, /-0-/);
    await root.delete("both/a");
    await succeeded(ann.pipe(`${out}{"key":"blind/a","value":"","ttl":${TTL}}`, "load"));
    assert.deepEqual([await leasesOf(root, "both/"), await root.count({ prefix: "blind/" })], [[lease], 1]);
  });
});

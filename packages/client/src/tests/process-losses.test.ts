/** Everything that is held, and each way of losing it: the holder is told, and can no longer write. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { after, before, it } from "node:test";
import { AlarmAction, AlarmType, MaintenanceService } from "@quorate/proto";
import { waitUntil } from "@quorate/testkit";
import { Restorable } from "../testing/node-restorable.ts";
import { failsWith, forEachTarget, LONG, PATIENT_MS } from "../testing/node-suite.ts";

/** `refused` is the call of a holder that must fail after the loss. */
function guarded(held, refused?) {
  return { lease: held.lease, guard: held.guard, isTold: () => held.signal.aborted, refused };
}

const HOLDERS = {
  lock: async (db, options) => guarded(await db.lock("x", options)),
  permit: async (db, options) => guarded(await db.semaphore("x", 2, options)),
  async term(db, options) {
    const term = await db.election("x").campaign("me", options);
    return guarded(term, () => term.proclaim("still me"));
  },
  async job(db, options) {
    await db.queue("x").push("job");
    const job = await db.queue("x").take(options);
    return guarded(job, () => job.ack());
  },
  async registration(db, options) {
    const statuses = [];
    await db.register("x", "here", { ...options, onStatus: (error) => statuses.push(error) });
    const isTold = () => statuses.some(Boolean) && statuses.at(-1) === undefined;
    return { lease: (await db.get("x")).lease, isTold };
  },
};

/** This program ends when the member at its first argument has no key left with a lease. */
const AWAIT_EXPIRY = `
  const body = JSON.stringify({ key: "AA==", range_end: "AA==" });
  const read = async () => (await fetch(process.argv[1] + "/v3/kv/range", { method: "POST", body })).text();
  while ((await read()).includes('"lease"')) await new Promise((wake) => setTimeout(wake, 100));`;

const LOSSES = {
  "the lease is revoked": { harm: ({ db, leases }) => Promise.all(leases.map((lease) => db.leases.revoke(lease))) },
  "the key is deleted": {
    async harm({ db }) {
      for (const { key, lease } of (await db.range({ prefix: "" })).entries) if (lease) await db.delete(key);
    },
  },
  "the holder is paused": {
    options: { ttl: 3 },
    harm({ cluster }) {
      const args = ["--input-type=module", "--eval", AWAIT_EXPIRY, cluster.endpoint];
      assert.equal(spawnSync(process.execPath, args, { timeout: PATIENT_MS }).status, 0);
    },
  },
  "the cluster is restored": { harm: ({ cluster }) => cluster.restore() },
};

forEachTarget("client/losses", (target) => {
  let cluster: Restorable;
  const connect = (t, options?) => target.connect(t, { endpoints: [cluster.endpoint], ...options });

  before(async () => {
    cluster = await Restorable.start(target.lab);
    await cluster.save();
  });
  after(() => cluster?.stop());

  for (const [loss, { options = LONG, harm }] of Object.entries(LOSSES)) {
    it(loss, async (t) => {
      const db = await connect(t);
      await db.delete({ prefix: "" });
      const kinds = Object.entries(HOLDERS);
      const all = await Promise.all(kinds.map(([kind, hold]) => hold(db.namespace(`${kind}/`), options)));
      await harm({ db, cluster, leases: all.map(({ lease }) => lease) });
      for (const [i, { isTold, guard, refused }] of all.entries()) {
        await t.test(kinds[i][0], async () => {
          // A long TTL is not renewed within this time, so no renewal can bring the news.
          await waitUntil("the holder is told", PATIENT_MS, () => isTold() || undefined);
          if (guard === undefined) assert.equal((await db.get("registration/x"))?.text(), "here");
          else await failsWith("GuardFailed", db.put("data", "late", { guard }));
          if (refused !== undefined) await failsWith("LockLost", refused);
        });
      }
    });
  }

  it("lets a guard hold in every namespace, also of another client", async (t) => {
    const [db, other] = [await connect(t), await connect(t, { namespace: "other/" })];
    for (const kind of ["lock", "permit", "term", "job"]) {
      const own = db.namespace("held/").namespace(`${kind}/`);
      const { guard } = await HOLDERS[kind](own, LONG);
      for (const space of [own, db, db.namespace("held/"), other]) {
        await space.put(kind, "1", { guard });
        assert.equal(await space.increment(kind, 1, { guard }), 2);
      }
    }
  });

  it("campaigns again when the alarm has ended under which the term was lost", async (t) => {
    const db = await connect(t);
    const alarm = (action) => db.call(MaintenanceService.alarm, { action, memberID: 0n, alarm: AlarmType.NOSPACE });
    const index = async () => (await db.maintenance.status()).raftIndex;
    let [terms, lostAt] = [0, Infinity];
    const work = async (term) => {
      if (++terms > 1) return;
      await alarm(AlarmAction.ACTIVATE);
      await db.leases.revoke(term.lease);
      lostAt = await index();
    };
    const disarm = async () => {
      // A grant that the alarm refuses is an entry of the log.
      await waitUntil("campaigns are refused", PATIENT_MS, async () => (await index()) > lostAt + 4 || undefined);
      await alarm(AlarmAction.DEACTIVATE);
    };
    await Promise.all([db.election("full").lead("me", work, LONG), disarm()]);
    assert.equal(terms, 2);
  });

  it("campaigns again if the work learns of the loss before the signal fires", async (t) => {
    const db = await connect(t);
    const endings = [
      (term) => db.put("data", "", { guard: term.guard }),
      (term) => db.put("data", "", { lease: term }),
      () => Promise.reject(new Error("another system has refused the token")),
      () => {},
    ];
    let terms = 0;
    const work = async (term) => {
      if (++terms > 20) throw new Error("a fault of the work");
      await db.leases.revoke(term.lease);
      await endings[terms % endings.length](term);
    };
    await assert.rejects(db.election("led").lead("me", work, LONG), /a fault of the work/);
  });
});

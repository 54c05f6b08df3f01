/** The client behind a relay that adds a delay or limits the rate. All endpoints lead to one member. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { suiteCluster, urlOf } from "@quorate/harness";
import { SlowLink, tempFolder } from "@quorate/testkit";
import { saveSnapshot } from "../admin/node-save-snapshot.ts";
import { connect as connectByFetch } from "../transport/fetch-connect.ts";
import { connect, createClient } from "../transport/node-connect.ts";

const THIN = { bytesPerSecond: 250_000 };
const MEGABYTE = "x".repeat(1_000_000);
const PATIENT = { timeoutMs: 30_000, connectTimeoutMs: 30_000, sync: false };

describe("client/process-slow-links", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  before(async () => {
    const db = await cluster.connect();
    for (const key of ["large/1", "large/2"]) await db.put(key, MEGABYTE);
  });

  async function behind(t, shape, count, open = connect) {
    const link = new SlowLink(shape, t);
    const ports = await Promise.all(
      Array.from({ length: count }, () => link.open(cluster.members[0].place.clientPort)),
    );
    const db = await open({ endpoints: ports.map(urlOf), ...PATIENT });
    t.after(() => db.close({ force: true }));
    return { db, link };
  }

  describe("with little data", { concurrency: true }, () => {
    for (const [transport, open] of [
      ["gRPC", connect],
      ["fetch", connectByFetch],
    ]) {
      it(`reads and watches 1 MB at 2 Mbit/s over ${transport}`, async (t) => {
        const { db } = await behind(t, THIN, 3, open);
        assert.equal((await db.get("large/1")).value.length, MEGABYTE.length);
        const watch = db.watch({ prefix: "large/1", fromRevision: 1, signal: AbortSignal.timeout(PATIENT.timeoutMs) });
        assert.equal((await watch[Symbol.asyncIterator]().next()).done, false);
      });

      it(`reads at a round trip of 1.6 s over ${transport}`, async (t) => {
        const { db } = await behind(t, { roundTripMs: 1_600 }, 3, open);
        for (let i = 0; i < 4; i++) assert.equal(await db.get("missing", { timeoutMs: 6_000 }), undefined);
      });
    }

    it("passes the distance that it has measured on to the client of one endpoint", async (t) => {
      const endpoint = urlOf(await new SlowLink({ roundTripMs: 2_000 }, t).open(cluster.members[0].place.clientPort));
      const db = createClient({ endpoints: [endpoint], timeoutMs: PATIENT.timeoutMs, sync: false });
      t.after(() => db.close({ force: true }));
      await db.get("missing");
      const states = [];
      const one = db.at(endpoint, { onEndpointChange: ({ state }) => states.push(state) });
      t.after(() => one.close({ force: true }));
      await one.get("missing");
      assert.deepEqual(states, ["ready"]);
    });

    it("holds a lock with a TTL of 3 s at a round trip of 700 ms", async (t) => {
      const { db } = await behind(t, { roundTripMs: 700 }, 3);
      const lock = await db.lock("distant", { ttl: 3, signal: AbortSignal.timeout(PATIENT.timeoutMs) });
      for (let i = 0; i < 10; i++) await db.get("missing");
      lock.signal.throwIfAborted();
    });

    it("holds a lock while it reads and writes large values at 2 Mbit/s", async (t) => {
      const { db } = await behind(t, THIN, 1);
      const lock = await db.lock("thin", { ttl: 4 });
      await Promise.all([db.get("large/1"), db.get("large/2")]);
      await Promise.all([1, 2, 3, 4, 5].map((i) => db.put(`upload/${i}`, MEGABYTE.slice(700_000))));
      lock.signal.throwIfAborted();
    });
  });

  it("fills a link of 300 ms beyond the initial windows, in both directions", async (t) => {
    const { db, link } = await behind(t, { roundTripMs: 300 }, 1);
    await Promise.all(Array.from({ length: 30 }, (_, i) => db.put(`bulk/${i}`, MEGABYTE)));
    const upBytes = link.maxBytesInFlight;
    link.maxBytesInFlight = 0;
    await saveSnapshot(join(tempFolder(), "snapshot.db"), db.maintenance.snapshot());
    assert.ok(Math.min(upBytes, link.maxBytesInFlight) > 1_500_000, `${upBytes} up, ${link.maxBytesInFlight} down`);
  });
});

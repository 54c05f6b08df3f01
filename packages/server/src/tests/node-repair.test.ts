/** Members with a damaged or diverged backend repair themselves. Each test leaves the shared cluster healthy. */
import assert from "node:assert/strict";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { idToHex } from "@quorate/base";
import { compactAll, get, haveEqualHashes, put, startSteadyLoad, suiteCluster, swap, urlOf } from "@quorate/harness";
import { KVService, MaintenanceService, newAlarmRequest, newHashRequest } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { alterNewestRow } from "../testing/node-altered-row.ts";
import { storedIndex } from "../testing/node-stored.ts";

const MARK = "a value with pages of its own;";
/** A member gives up after 15 election timeouts. */
const IMPATIENT = ["--heartbeat-interval=10", "--election-timeout=50"];

const backendOf = ({ place }) => findBackend(dataDir(place.dataDir));
const recordOf = ({ place }) => join(place.dataDir, "member/repair.json");
const keptOf = ({ place }) => readdirSync(join(place.dataDir, "member")).filter((name) => name.startsWith("damaged-"));
const servedOf = (member) => member.running.server.member;
const page = (member, path) => fetch(`${urlOf(member.place.clientPort)}${path}`).catch(() => undefined);

/** Flips a bit in the value of the key "marked". */
function damageRow(member) {
  const at = readFileSync(backendOf(member)).indexOf(MARK);
  assert.ok(at > 0);
  const fd = openSync(backendOf(member), "r+");
  writeSync(fd, "A", at);
  closeSync(fd);
}

describe("server/repair", () => {
  const flags = ["--snapshot-count=20", "--compact-hash-check-time=1s"];
  const cluster = suiteCluster({ mode: "inside", size: 3, flags });
  before(async () => {
    const { client } = await cluster.leader();
    await client.ok(KVService.put, put("marked", MARK.padEnd(20_000, ".")));
    for (let i = 0; i < 50; i++) await client.ok(KVService.put, put(`k${i}`, `${i}`));
    await stored();
  });

  async function stored() {
    const applied = await cluster.settled();
    const isStored = (member) => storedIndex(member.running.server) >= applied;
    await cluster.wait("all have stored everything", () => cluster.running.every(isStored) || undefined);
  }

  /** Also forgets its repairs, so that the next one does not back off. */
  async function stop(...members) {
    await Promise.all(members.map((member) => member.stop()));
    for (const member of members) rmSync(recordOf(member), { force: true });
  }

  const repairs = (member) => member.log.split('"repaired the backend"').length - 1;

  async function assertHealthy() {
    const leader = await cluster.leader();
    await leader.client.ok(KVService.put, put("last", "value"));
    assert.equal(await cluster.wait("all serve", () => haveEqualHashes(cluster.members)), true);
    assert.deepEqual((await leader.client.ok(MaintenanceService.alarm, newAlarmRequest())).alarms, []);
    await stored();
  }

  /** Runs `harm` while the other members take writes, and waits for the repair. */
  async function underWrites(victim, harm) {
    const before = repairs(victim);
    const clients = cluster.members.filter((member) => member !== victim).map(({ client }) => client);
    const writes = startSteadyLoad(clients, `w${victim.log.length}/`, 5);
    try {
      await cluster.wait("writes", () => writes.acknowledged > 30 || undefined);
      await harm();
      await cluster.wait("the repair", () => repairs(victim) > before || undefined);
      await victim.ready();
    } finally {
      await writes.stop();
    }
    assert.deepEqual([writes.failures, await writes.lostWrites(victim.client)], [[], []]);
    await assertHealthy();
  }

  it("repairs at the start from a state that is ahead of its log, and keeps the bad file", async () => {
    const [member] = await cluster.followers();
    await stop(member);
    damageRow(member);
    const damaged = readFileSync(backendOf(member));
    await underWrites(member, () => cluster.boot(member));
    assert.deepEqual(readFileSync(join(member.place.dataDir, "member", keptOf(member)[0], "db.lmdb")), damaged);
    const metrics = await (await page(member, "/metrics")).text();
    assert.match(metrics, /^quorate_repairs_total\{cause="damage"\} 1$/m);
    assert.match(metrics, /^quorate_repair_in_progress 0$/m);
  });

  it("repairs a missing backend, and keeps its log and its vote", async () => {
    const [member] = await cluster.followers();
    const { hardState } = servedOf(member).raft.status();
    await stop(member);
    for (const path of ["backend", "snap/db"]) rmSync(join(member.place.dataDir, "member", path), { recursive: true });
    await cluster.boot(member);
    const found = servedOf(member).storage.restored.hardState;
    assert.deepEqual([found.term, found.vote], [hardState.term, hardState.vote]);
    assert.match(member.log, /repairing the backend.*neither the backend nor/);
    await assertHealthy();
  });

  for (const [how, find] of [
    ["a read", async ({ client }) => assert.match(await client.failure(KVService.range, get("marked")), /^14 /)],
    ["a hash", async ({ client }) => client.failure(MaintenanceService.hash, newHashRequest())],
    ["a transaction", ({ client }) => client.call(KVService.txn, swap("marked", "other", "new"))],
  ]) {
    it(`hands over and repairs when ${how} finds damage in the leader`, async () => {
      const leader = await cluster.leader();
      const transfers = () => leader.log.split("leadership transfer finished").length;
      const before = transfers();
      await underWrites(leader, async () => {
        damageRow(leader);
        await find(leader);
      });
      assert.equal(transfers(), before + 1);
      assert.equal(keptOf(leader).length, 1);
    });
  }

  it("repairs a divergence at the start", async () => {
    const [member] = await cluster.followers();
    await stop(member);
    await alterNewestRow(member);
    await cluster.boot(member);
    assert.deepEqual(servedOf(member).repairs.totals, { damage: 0, divergence: 1 });
    await assertHealthy();
  });

  it("repairs a divergence that a compaction shows, without an alarm", async () => {
    const [member] = await cluster.followers();
    await stop(member);
    await alterNewestRow(member);
    await cluster.boot(member, ["--feature-gates=InitialCorruptCheck=false"]);
    await underWrites(member, async () => compactAll((await cluster.leader()).client));
  });

  it("starts a healthy member whose peer has diverged, and has that peer repaired", async () => {
    const [diverged, healthy] = await cluster.followers();
    await stop(diverged, healthy);
    await alterNewestRow(diverged);
    await cluster.boot(diverged, ["--feature-gates=InitialCorruptCheck=false"]);
    const before = [repairs(diverged), repairs(healthy)];
    await cluster.boot(healthy);
    await cluster.wait("the repair", () => repairs(diverged) > before[0] || undefined);
    assert.equal(repairs(healthy), before[1]);
    await assertHealthy();
  });

  it("shows a repair that waits, and repairs two damaged members from the third", async () => {
    const [first, second] = await cluster.followers();
    await stop(first, second);
    for (const member of [first, second]) damageRow(member);
    const starting = cluster.boot(first);
    const metrics = await cluster.wait("its metrics", async () => (await page(first, "/metrics"))?.text());
    assert.match(metrics, /^quorate_repair_in_progress 1$/m);
    const paths = ["/livez", "/readyz", "/health", "/v3/kv/range"];
    assert.deepEqual(
      await Promise.all(paths.map(async (path) => (await page(first, path)).status)),
      [200, 503, 503, 503],
    );
    await Promise.all([starting, cluster.boot(second)]);
    await assertHealthy();
  });

  it("copies from nobody while the others disagree, changes nothing, and obeys the flag", async () => {
    const [damaged, diverged] = await cluster.followers();
    await stop(damaged, diverged);
    damageRow(damaged);
    const file = backendOf(damaged);
    await alterNewestRow(diverged);
    await cluster.boot(diverged, ["--feature-gates=InitialCorruptCheck=false"]);
    await assert.rejects(cluster.boot(damaged, IMPATIENT), {
      code: "BadData",
      message: /db\.lmdb is damaged: .*the automatic repair failed: no majority confirms/,
    });
    assert.equal(backendOf(damaged), file);
    // The same change again restores the row.
    await stop(diverged);
    await alterNewestRow(diverged);
    await cluster.boot(diverged);
    await assert.rejects(cluster.boot(damaged, ["--auto-repair=false"]), { code: "Corrupt" });
    await cluster.boot(damaged);
    await assertHealthy();
  });

  it("names the addresses that it asks in vain, and advises a replacement only as the last resort", async () => {
    const [damaged, ...others] = cluster.members;
    await stop(...cluster.members);
    damageRow(damaged);
    await assert.rejects(cluster.boot(damaged, IMPATIENT), ({ message }) => {
      const [, urls] = /the automatic repair failed: no healthy member responds at (.*?); /.exec(message) ?? [];
      assert.deepEqual(urls?.split(", ").sort(), others.map(({ peerUrl }) => peerUrl).sort());
      assert.match(message, /is damaged: [^;]*; the automatic .*; if other members are down, start them .* --replace/);
      return true;
    });
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    assert.doesNotMatch(damaged.log, /"(stopping for a repair|repairing the backend).*--replace/);
    await assertHealthy();
  });

  it("rebuilds an unusable file without any peer, once it is moved away as the error advises", async () => {
    const [damaged, ...others] = cluster.members;
    await stop(...cluster.members);
    const file = backendOf(damaged);
    writeFileSync(file, "no database");
    await assert.rejects(cluster.boot(damaged, IMPATIENT), {
      message: /db\.lmdb cannot be used: [^;]*; the automatic .* not help, move that file out of the data .* --replace/,
    });
    rmSync(file);
    await cluster.boot(damaged, IMPATIENT);
    const read = () => damaged.client.call(KVService.range, get("k49", { serializable: true }));
    assert.equal((await damaged.wait("it serves", async () => (await read()).response)).count, 1);
    await stop(damaged);
    await Promise.all([damaged, ...others].map((member) => cluster.boot(member)));
    await assertHealthy();
  });

  it("resumes a repair that was interrupted, backs off, and points at the disk", async () => {
    const [member] = await cluster.followers();
    await stop(member);
    const pending = { cause: "divergence", reason: "an earlier run", sinceMs: Date.now() };
    // The later one is in the future, as after the clock was set back, so that the whole pause is still to come.
    writeFileSync(recordOf(member), JSON.stringify({ pending, endedMs: [Date.now(), Date.now() + 3_600_000] }));
    await cluster.boot(member, ["--election-timeout=500"]);
    assert.match(member.log, /delaying a repeated repair.*"delay-ms":1000/);
    assert.match(member.log, /check the disk.*"repairs-in-24-hours":3/);
    assert.ok(existsSync(recordOf(member)) && !servedOf(member).repairs.isInProgress);
    await assertHealthy();
  });

  it("sends snapshots only to members, and never in a response", async () => {
    const [member, other] = cluster.members;
    const clusterId = idToHex(servedOf(member).clusterId);
    const to = idToHex(servedOf(other).memberId);
    const ask = async (body, init = {}) => {
      const url = `${member.peerUrl}/quorate/repair/snapshot`;
      const response = await fetch(url, { method: "POST", body, ...init });
      return `${response.status} ${(await response.text()).length < 100}`;
    };
    const valid = JSON.stringify({ clusterId, to });
    assert.equal(await ask(JSON.stringify({ clusterId, to: "abc" })), "403 true");
    assert.equal(await ask(JSON.stringify({ clusterId: "1", to })), "412 true");
    assert.equal(await ask("{"), "412 true");
    assert.equal(await ask(undefined, { method: "GET" }), "405 true");
    assert.equal(await ask(valid, { headers: { origin: "http://localhost" } }), "403 true");
    // A member that needs no repair ignores the snapshot.
    const sent = () => member.log.split("sent database snapshot").length;
    const [before, { machine }] = [sent(), servedOf(other)];
    await cluster.wait("the request is accepted", async () => (await ask(valid)) === "202 true" || undefined);
    await cluster.wait("the snapshot is sent", () => sent() > before || undefined);
    await assertHealthy();
    assert.equal(servedOf(other).machine, machine);
  });
});

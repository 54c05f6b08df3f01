/** Clients, crashes and partitions of embedded members, used as an application's tests would use them. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { after, before, describe, it } from "node:test";
import { LabClient } from "@quorate/harness";
import { LeaseService, newLeaseTimeToLiveRequest } from "@quorate/proto";
import { skipWithoutLinux, until } from "@quorate/testkit";
import { type EmbeddedCluster, type EmbeddedMember, startCluster, startMember } from "../embed.ts";

const PATIENT = { timeoutMs: 60_000 };

async function localValue(member: EmbeddedMember, key: string): Promise<string | undefined> {
  const db = member.client(PATIENT);
  const entry = await db.get(key, { serializable: true });
  await db.close();
  return entry?.text();
}

/** Runs a program that has imported the bundles of the package, and returns what it prints. It must exit by itself. */
function runWithBundles(body: string): string {
  const url = (name: string): string => JSON.stringify(new URL(`../../../../dist/${name}.js`, import.meta.url).href);
  const program = `
    import { startCluster, startMember } from ${url("index")};
    import { ClientError } from ${url("client")};
    ${body}`;
  const options = { encoding: "utf8", timeout: 120_000 } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", program], options);
  assert.deepEqual([status, stderr], [0, ""]);
  return stdout.trim();
}

describe("server/embed: one member", () => {
  it("is killed without a GOAWAY, and recovers what it had not committed to its backend", async (t) => {
    const member = await startMember({ flags: { "backend-batch-interval": "1h" } });
    t.after(() => member.close());
    const db = member.client(PATIENT);
    await db.put("a", "1");
    const session = connect(member.clientUrl).on("error", () => {});
    let goaways = 0;
    session.on("goaway", () => goaways++);
    await once(session, "remoteSettings");
    await Promise.all([new Promise((closed) => session.once("close", closed)), member.kill()]);
    assert.deepEqual([goaways, await member.ended], [0, { reason: "killed" }]);
    await member.start();
    assert.equal((await db.get("a"))?.text(), "1");
    // Neither call is awaited before the next.
    await Promise.all([member.kill(), member.start()]);
    assert.equal((await db.get("a"))?.text(), "1");
  });

  it("gives its clients the options of connect, and closes them", async () => {
    const member = await startMember({ flags: { "auto-tls": true } });
    const db = member.client(PATIENT);
    await member.client({ ...PATIENT, namespace: "app/" }).put("a", "1");
    assert.equal((await db.get("app/a"))?.text(), "1");
    assert.throws(() => member.client({ endpoints: "127.0.0.1:1" } as never), { code: "BadOption" });
    await member.close();
    await assert.rejects(db.get("a"), { code: "Closed" });
    assert.throws(() => member.client(), { code: "Ended" });
  });

  it("shares the classes of quorate/client in the package, and leaves nothing open", () => {
    const printed = runWithBundles(`
      const cluster = await startCluster({ size: 2 });
      const db = cluster.client({ timeoutMs: 60000 });
      await db.lock("held");
      const error = await db.get("a", { revision: 1000 }).catch((error) => error);
      cluster.partition(0);
      await cluster.members[0].kill();
      const starting = cluster.members[0].start().catch(({ code }) => code);
      await cluster.close();
      console.log(error instanceof ClientError, error.code, await starting);`);
    assert.equal(printed, "true FutureRevision Ended");
  });

  it("leaks no descriptor or thread when it is killed", { skip: skipWithoutLinux("/proc") }, () => {
    const printed = runWithBundles(`
      const { readdirSync } = await import("node:fs");
      const member = await startMember();
      for (let round = 0; round < 3; round++) {
        await member.start();
        const db = member.client({ timeoutMs: 60000 });
        const puts = Array.from({ length: 200 }, (_, i) => db.put("k" + i, "v").catch(() => {}));
        await puts[0];
        await Promise.all([member.kill(), db.close({ force: true })]);
        console.log(readdirSync("/proc/self/fd").length, readdirSync("/proc/self/task").length);
      }
      await member.close();`);
    const [, second, third] = printed.split("\n");
    assert.equal(third, second);
  });
});

describe("server/embed: a cluster", () => {
  const lines: string[] = [];
  let cluster: EmbeddedCluster;
  const logged = (name: string, text: string): boolean =>
    lines.some((line) => line.startsWith(name) && line.includes(text));

  before(async () => {
    const flags = { "snapshot-count": 20, "snapshot-catchup-entries": 5, "peer-auto-tls": true };
    cluster = await startCluster({ flags, log: (line, name) => lines.push(`${name} ${line}`) });
  });

  after(() => cluster.close());

  it("elects another leader after a kill, without a transfer", async () => {
    const db = cluster.client(PATIENT);
    await db.put("a", "1");
    const old = await cluster.leader();
    const alone = old.client({ timeoutMs: 100 });
    await old.kill();
    assert.notEqual(await cluster.leader(), old);
    assert.equal((await db.get("a"))?.text(), "1");
    await assert.rejects(alone.get("a"), { code: "Unavailable" });
    assert.equal(logged(old.name, "transfer"), false);
    await old.start();
  });

  it("cuts a leader off until heal, also across a restart, and then sends it a snapshot", async () => {
    const old = await cluster.leader();
    await old.client(PATIENT).put("b", "before");
    cluster.partition([old]);
    const next = await cluster.leader();
    assert.notEqual(next, old);
    const db = next.client(PATIENT);
    for (let i = 0; i < 50; i++) await db.put("b", "after");
    assert.equal(await localValue(old, "b"), "before");

    await old.stop();
    lines.length = 0;
    const started = old.start();
    await until(() => logged(old.name, "cannot reach peer"), "a dial that times out", PATIENT.timeoutMs);
    assert.equal(await localValue(old, "b"), "before");
    cluster.heal();
    await started;
    assert.equal((await old.client(PATIENT).get("b"))?.text(), "after");
    assert.ok(logged(old.name, "applied snapshot"));
  });

  it("drops the lease requests that a follower forwards, and has no leader without a quorum", async (t) => {
    const leader = await cluster.leader();
    const [follower, third] = cluster.members.filter((member) => member !== leader);
    assert.ok(follower !== undefined && third !== undefined);
    const { lease: ID } = await follower.client(PATIENT).leases.grant(600);
    const wire = new LabClient(Number(new URL(follower.clientUrl).port));
    t.after(() => wire.close());
    const request = newLeaseTimeToLiveRequest({ ID });
    await wire.ok(LeaseService.leaseTimeToLive, request);
    cluster.partition(leader.name, cluster.members.indexOf(follower), [third]);
    const { response } = await wire.call(LeaseService.leaseTimeToLive, request, { timeoutMs: 300 });
    assert.equal(response, undefined);
    await assert.rejects(cluster.leader({ timeoutMs: 100 }), { code: "NoLeader", message: /3 of 3 members/ });
    cluster.heal();
    await cluster.leader();
  });

  it("names what is wrong with a partition, and cuts nothing", async () => {
    for (const [groups, message] of [
      [[], /one member on each side/],
      [[[0, 1, 2]], /one member on each side/],
      [[[0], []], /one member on each side/],
      [[0, 1, ["m1"]], /m1 is listed twice/],
      [[0, 1, 2, 3], /no member 3: give one of m1, m2, m3/],
      [[Promise.resolve()], /await it/],
    ] as const)
      assert.throws(() => cluster.partition(...(groups as readonly never[])), { code: "BadOption", message });
    await cluster.leader();
  });
});

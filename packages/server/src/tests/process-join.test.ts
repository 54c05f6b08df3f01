/** --join and --replace on real processes. suites/contrib also runs them together with --initial-cluster. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, rmSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { createServer } from "node:net";
import { describe, it } from "node:test";
import { type Client, createClient } from "@quorate/client";
import { ETCD_RELEASES, get, LabCluster, LabMember, newPlace, pairs, tlsFlags, writeIn } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { createCertificateAuthority, request, tempFolder } from "@quorate/testkit";
import { release } from "../testing/node-release.ts";
import { joinFlag } from "../testing/node-replica.ts";

const JOINED = "joined the cluster as a voter";

/** Waits for a line of the current process. */
function logs(member: LabMember, text: string): Promise<true> {
  return member.waitAlive(`it logs ${text}`, () => member.process.output().includes(text) || undefined);
}

async function assertRefused(member: LabMember, flags: readonly string[], reason: RegExp): Promise<void> {
  await member.start(flags);
  const { output } = member.process;
  assert.deepEqual(await member.ended(), { code: 1, signal: null });
  assert.match(output(), reason);
}

async function rolesOf(db: Client): Promise<string[]> {
  return (await db.cluster.members()).map(({ name, isLearner }) => `${name} ${isLearner ? "learner" : "voter"}`).sort();
}

describe("server/process-join", { concurrency: true }, () => {
  const targets = [{ minor: "", program: undefined, skip: false }, ETCD_RELEASES[0]!, ETCD_RELEASES.at(-1)!];
  for (const { minor, program, skip } of targets) {
    it(`replaces a dead member of ${program ? `etcd ${minor}` : "Quorate"}, and no other`, { skip }, async (t) => {
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, ...(program && { program }) });
      const [first, , lost] = cluster.members as [LabMember, LabMember, LabMember];
      const db = await cluster.connect({ endpoints: first.clientUrl, sync: false });
      await db.put("a", "1");
      await Promise.all(cluster.members.map((member) => member.loggedReady()));
      const flags = [joinFlag(cluster.members), "--replace"];
      const twin = new LabMember({ ...(await newPlace(cluster.root, "twin")), name: "m3" }, "spawned");
      const successor = new LabMember(lost.place, "spawned");
      cluster.members.push(twin, successor);
      await assertRefused(twin, flags, /member \w+ \(m3 at .*\) is running/);

      const oldId = (await lost.ready()).header?.memberId;
      await lost.kill();
      rmSync(lost.place.dataDir, { recursive: true });
      await assertRefused(successor, flags.slice(0, 1), /add --replace/);
      await successor.start(flags);
      await logs(successor, JOINED);
      assert.deepEqual(await rolesOf(db), ["m1 voter", "m2 voter", "m3 voter"]);
      const { header, kvs } = await successor.client.ok(KVService.range, get("a", { serializable: true }));
      assert.deepEqual(pairs(kvs), ["a=1"]);
      assert.notEqual(header?.memberId, oldId);
    });
  }

  const earlier = ["1466ccf", "bb4a519"].map(release);
  it("founds a cluster with members of 0.6.0 and 0.7.0", { skip: earlier[0].skip || earlier[1].skip }, async (t) => {
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3 });
    const { members } = cluster;
    for (const [i, { program }] of earlier.entries()) members[i].use(program);
    await Promise.all(members.map((member) => cluster.boot(member, [joinFlag(members), "--replace"])));
    await Promise.all(members.map((member) => member.loggedReady()));
    assert.deepEqual(await rolesOf(await cluster.connect()), ["m1 voter", "m2 voter", "m3 voter"]);
    for (const { log } of members) assert.doesNotMatch(log, /as a learner/);
  });

  it("waits for a free learner slot, finishes its own interrupted join, and promotes no other learner", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [first, standing, joiner] = [cluster.members[0]!, await cluster.place(), await cluster.place()];
    const db = await cluster.connect({ endpoints: first.clientUrl, sync: false });
    const flags = [joinFlag([first])];
    const { member: added } = await db.cluster.add([standing.peerUrl], { learner: true });
    await cluster.join(standing, [first]);
    await standing.loggedReady();
    await standing.kill();
    await standing.start(flags);
    await standing.loggedReady();
    await joiner.start(flags);
    await logs(joiner, "too many learner members");
    assert.deepEqual(await rolesOf(db), ["m1 voter", "m2 learner"]);

    // With its port taken, it is added and creates its WAL, and then exits before it has received anything.
    const squatter = createServer().listen(joiner.place.clientPort, "127.0.0.1").unref();
    await once(squatter, "listening");
    await db.cluster.remove(added.id);
    assert.deepEqual(await joiner.ended(), { code: 1, signal: null });
    await once(squatter.close(), "close");
    assert.deepEqual(await rolesOf(db), [" learner", "m1 voter"]);
    await first.kill();
    await joiner.start(flags);
    await logs(joiner, "starting local member");
    const { status, body } = await request(joiner.place.clientPort, "GET", "/readyz/non_learner");
    assert.equal(status, 503);
    assert.match(body, /has not applied its addition/);
    await cluster.boot(first);
    await logs(joiner, JOINED);
    assert.doesNotMatch(joiner.process.output(), /as a learner/);
    assert.deepEqual(await rolesOf(db), ["m1 voter", "m3 voter"]);
    await joiner.wait(
      "the record is gone",
      () => !existsSync(`${joiner.place.dataDir}/member/joining.json`) || undefined,
    );

    // The two are the quorum, so the lost one cannot be removed.
    await joiner.kill();
    rmSync(joiner.place.dataDir, { recursive: true });
    await joiner.start([...flags, "--replace"]);
    await logs(joiner, "nothing is changed until a member with a quorum responds");
    await logs(joiner, "restore a backup");
    assert.deepEqual(await joiner.stop(), { code: null, signal: "SIGTERM" });
    assert.equal((await db.cluster.members({ serializable: true })).length, 2);
  });

  it("joins again after a removal only with a new --rejoin-token, and keeps the old data", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 2 });
    const [first, joiner] = [cluster.members[0]!, await cluster.place()];
    const db = await cluster.connect({ endpoints: first.clientUrl, sync: false });
    const withToken = (token: number): string[] => [joinFlag([first]), `--rejoin-token=${token}`];
    const has = (path: string): boolean => existsSync(`${joiner.place.dataDir}/${path}`);
    for (const [token, isRunning] of [true, false].entries()) {
      await joiner.start(withToken(token));
      await logs(joiner, JOINED);
      const { id } = (await db.cluster.members()).find(({ name }) => name === "m3")!;
      if (!isRunning) await joiner.kill();
      // The cluster refuses until its members have been connected for five seconds.
      await cluster.wait("it is removed", async () => {
        await db.cluster.remove(id).catch(() => {});
        return (await rolesOf(db)).length === 2 || undefined;
      });
      if (isRunning) assert.deepEqual(await joiner.ended(), { code: 0, signal: null });
      await joiner.start(withToken(token));
      assert.deepEqual(await joiner.ended(), { code: 0, signal: null });
      assert.ok(has("member/wal"));
      await assertRefused(joiner, withToken(token + 1), /its next start joins/);
      assert.deepEqual([has("member"), has("member.removed/wal")], [false, true]);
    }
  });

  it("keeps its data under a new --rejoin-token if only a proxy says that it was removed", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 2 });
    const other = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [member, peer] = cluster.members as [LabMember, LabMember];
    await Promise.all([member.loggedReady(), peer.loggedReady()]);
    await Promise.all([member.stop(), peer.kill()]);
    const proxy = createHttpServer((_, response) => response.writeHead(403).end());
    t.after(() => proxy.close());
    await once(proxy.listen(peer.place.peerPort, "127.0.0.1"), "listening");
    for (const endpoints of [cluster.members, other.members]) {
      await assertRefused(member, [joinFlag(endpoints), "--rejoin-token=new"], /cannot confirm/);
      assert.ok(existsSync(`${member.place.dataDir}/member/wal`));
    }
  });

  it("needs root under auth, by a password from the environment or by a certificate", async (t) => {
    const cluster = new LabCluster({ mode: "spawned", size: 1 });
    t.after(() => cluster.stop());
    const { ca, issue } = createCertificateAuthority("ca");
    const caFile = writeIn(cluster.root, "ca.crt", ca);
    const first = await cluster.place();
    const url = `https://127.0.0.1:${first.place.clientPort}`;
    const serving = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
    await cluster.boot(first, [...serving, ...tlsFlags(issue("server"), ca), "--client-cert-auth", "--bcrypt-cost=4"]);
    const db = createClient({ endpoints: [url], tls: { ca, ...issue("root") }, sync: false, timeoutMs: 60_000 });
    t.after(() => db.close());
    await db.auth.users.add("root", "open sesame");
    await db.auth.users.grantRole("root", "root");
    await db.auth.enable();

    const spawn = { env: { ETCD_JOIN_PASSWORD: "open sesame", ETCD_JOIN_USER: "root" } };
    const byCertificate = await cluster.place();
    const byPassword = new LabMember(await newPlace(cluster.root, "m3"), "spawned", undefined, { spawn });
    cluster.members.push(byPassword);
    const as = (name: string): string[] => [
      joinFlag([first]),
      `--join-cacert=${caFile}`,
      ...Object.entries(issue(name)).map(([part, pem]) => `--join-${part}=${writeIn(tempFolder(), part, pem)}`),
    ];
    // As if it had been killed after it was added, before it had any data.
    await db.cluster.add([byCertificate.peerUrl], { learner: true });
    const guest = as("guest");
    await assertRefused(byCertificate, guest, /--join needs root's rights.*has the role root/);
    await assertRefused(byCertificate, [...guest, "--join-user=root:wrong one"], /authentication failed/);
    await byCertificate.start(as("root"));
    await byPassword.start(guest);
    for (const member of [byCertificate, byPassword]) {
      await logs(member, JOINED);
      assert.doesNotMatch(member.log, /sesame|wrong one/);
    }
    assert.deepEqual(await rolesOf(db), ["m1 voter", "m2 voter", "m3 voter"]);
  });
});
